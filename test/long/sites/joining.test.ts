// Hosts behind a home router join a cloud host whose mesh is not encrypted: without a site, at a wrong one,
// and at the right one.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient } from '../../../cli/connection/client/client.ts';
import { shoal } from '../../cli/run.ts';
import { type Bed, raiseBed } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { HEAL_MS } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';
import { sitesOf } from '../../hosts/sites/sites.ts';

const SOON = { timeout: HEAL_MS, interval: 1_000 };

describe.skipIf(!available().ok)('joining from behind NAT', () => {
  let bed: Bed;
  let invite: string;
  const on = (host: number, ...args: string[]) => shoal(args, { socket: bed.host(host).shoalSocket });
  const rented = () => createClient(bed.host(1).shoalSocket);
  const problems = async () =>
    (await rented().call('GET /alerts', {})).data.filter(({ kind }) => kind === 'behind-nat');

  async function untilAllConnect(hosts: number): Promise<void> {
    const pairs = async () => (await rented().call('GET /network', {})).data.pairs;
    const working = { encryption: 'encrypted', overlayMs: expect.any(Number), fault: null };
    await expect.poll(pairs, SOON).toMatchObject(Array(hosts * (hosts - 1)).fill(working));
    await expect.poll(problems, SOON).toEqual([]);
  }

  beforeAll(async () => {
    const sites = { home: [2, 3], cloud: true };
    bed = await raiseBed({ name: `site-join-${process.pid}`, hosts: 3, sites });
    await Promise.all([1, 2, 3].map((host) => bed.startAgent(host, { findsAddress: host > 1 })));
    await tell(bed.host(1), 'init', '--no-encrypt', '--public-address', sitesOf(bed).publicAddress(1));
    invite = await tell(bed.host(1), 'invite', '--uses', '9');
  });
  afterAll(() => bed?.down());

  it('fails without a site if the member advertises its private address, and leaves no failed host behind', async () => {
    expect(await on(2, 'join', invite)).toMatchObject({ code: 1, err: expect.stringContaining('--site') });
    const other = async () => (await rented().call('GET /hosts', {})).data.find(({ self }) => !self)?.state;
    await expect.poll(other, SOON).toBe('left');
  });

  it('warns a host without a site, and the advice of its problem works as typed', async () => {
    await bed.stopAgent(1);
    await bed.startAgent(1, { findsAddress: true });
    // `host add` gives this flag if ssh has come through the router.
    const joined = await on(2, 'join', invite, '--public-address', sitesOf(bed).homeAddress());
    expect(joined).toMatchObject({ code: 0, err: expect.stringContaining('--site') });
    await expect.poll(problems, SOON).toHaveLength(1);
    const [problem] = await problems();
    const advised = /`shoal (.*?)`/.exec(problem?.fixes?.[0]?.does ?? '')?.[1]?.split(' ') ?? [];
    // The host's network may still be starting.
    await expect.poll(() => on(1, ...advised), SOON).toMatchObject({ code: 0 });
    await untilAllConnect(2);
  });

  it('refuses a second site behind NAT, and names the first', async () => {
    for (const flags of [[], ['--site', 'office']])
      expect(await on(3, 'join', invite, ...flags)).toMatchObject({
        code: 1,
        err: expect.stringContaining('--site home'),
      });
  });

  it("does not take the router's address for a public one, and keeps the site after a restart", async () => {
    const flags = ['--site', 'home', '--public-address', sitesOf(bed).homeAddress()];
    expect(await on(3, 'join', invite, ...flags)).toMatchObject({ code: 0 });
    await bed.stopAgent(3);
    await bed.startAgent(3, { findsAddress: true });
    await untilAllConnect(3);
  });
});
