// Hosts with an old and with a much newer Docker in one mesh. Newer ones protect their containers by their own rules,
// and forward DNS questions in their own way.

import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { DNS_ADDRESS } from '../../hosts/power.ts';
import { fetchFrom, fromOutside, namesFrom, type Placed, placed } from '../../hosts/reach.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: hosts with different versions of Docker, because ${ready.why}`);

const [OLD, NEWER] = [1, 2];
const DOCKERS_RESOLVER = '127.0.0.11';
const STACKS = ['shop', 'blog'];

/** Docker's own resolver knows each container by its host name, in whatever stack it is. */
const COMPOSE = `
services:
  db: { image: shoal/web:test, hostname: db, deploy: { mode: global } }
`;

/** `slow` keeps its engine from ending, which reports the end of `quick` meanwhile. */
const JOBS = `
services:
  quick:
    image: shoal/busybox:test
    command: ["sh", "-c", "trap 'exit 0' TERM; while :; do sleep 0.1; done"]
    restart: on-failure
    deploy: { mode: global }
  slow:
    image: shoal/busybox:test
    command: ["sh", "-c", "trap 'sleep 3; exit 0' TERM; while :; do sleep 0.1; done"]
    deploy: { mode: global }
`;

describe.skipIf(!ready.ok)('an old and a newer Docker in one mesh', () => {
  let bed: Bed;

  /** Returns the containers of a stack's `db`, the one on the old Docker first. */
  const find = async (stack: string): Promise<Placed[]> => {
    const found = await running(bed, `${stack}_db`);
    return Promise.all(found.toSorted((a, b) => a.host - b.host).map((one) => placed(bed, one)));
  };
  /** Lets each container ask each other one, and returns the client addresses that they see. */
  const clientsSeen = async (all: Placed[]): Promise<(string | null)[]> =>
    Promise.all(all.flatMap((from) => all.map((to) => fetchFrom(bed, from, to.address))));
  const allSeen = (all: Placed[]): string[] => all.flatMap((from) => all.map(() => from.address));

  /** Returns the addresses that a resolver gives a container, sorted. */
  const resolved = async ({ host, id }: Container, name: string, resolver: string): Promise<string[]> => {
    const answer = ok(await bed.docker(host, 'exec', id, 'nslookup', name, resolver));
    return [...answer.matchAll(/^Address: (\S+)$/gm)].map(([, found]) => found!).toSorted();
  };

  beforeAll(async () => {
    bed = await scene.mesh('e2e-versions', 2, { oldDocker: [1] });
  });

  beforeEach(async () => {
    await restore(bed, Object.fromEntries(STACKS.map((stack) => [stack, COMPOSE])));
    for (const stack of STACKS)
      await until(`${stack} runs on both`, scene.HEAL_MS, async () => (await find(stack)).length === 2);
  });

  afterAll(() => bed?.down());

  it('has a Docker that blocks other hosts by itself, as all do from version 28 on', async () => {
    const version = ok(await bed.docker(NEWER, 'version', '--format', '{{.Server.Version}}'));
    expect(Number.parseInt(version, 10)).toBeGreaterThanOrEqual(28);
  });

  it('leads from containers of each Docker to those of the other, which see their addresses', async () => {
    const shop = await find('shop');
    expect(shop.map(({ container }) => container.host)).toEqual([OLD, NEWER]);
    expect(await clientsSeen(shop)).toEqual(allSeen(shop));
  });

  it("is closed to other stacks, to the newer Docker's other containers and to outsiders", async () => {
    const [[, target], [, other]] = [await find('shop'), await find('blog')];
    const id = ok(await bed.docker(NEWER, 'run', '--detach', 'shoal/busybox:test'));
    const stranger = { address: '', container: { ...target!.container, id } };
    for (const from of [other!, stranger]) expect(await fetchFrom(bed, from, target!.address)).toBeNull();
    expect(await fromOutside(bed, NEWER, target!.address)).toBe('timeout');
    // The agent may restore the rules before this notices.
    await until('it is open without our rules', scene.HEAL_MS, async () => {
      await bed.exec(NEWER, ['nft', 'delete', 'table', 'ip', 'shoal']);
      return (await fromOutside(bed, NEWER, target!.address)) === 'open';
    });
  });

  it("gives each stack its own names, by Docker's resolver and by the agent's own address", async () => {
    for (const stack of STACKS) {
      const all = await find(stack);
      const addresses = all.map(({ address }) => address).toSorted();
      for (const { container } of all) {
        // Plain `db` means the container itself there, by its own hosts file.
        expect(await namesFrom(bed, container, `db.${stack}`)).toEqual(addresses);
        expect(await resolved(container, 'db.shoal.internal', DNS_ADDRESS)).toEqual(addresses);
        // Some programs ask DNS themselves and use no search domains.
        expect(await resolved(container, 'db', DOCKERS_RESOLVER)).toEqual(addresses);
        expect(ok(await bed.docker(container.host, 'exec', container.id, 'hostname'))).toBe('db');
      }
    }
  });

  it('keeps the host name of a later stack from containers that Docker would give it to', async () => {
    const later = '{ image: shoal/web:test, hostname: newcomer, deploy: { mode: global } }';
    await scene.deploy(bed, OLD, 'later', `services:\n  web: ${later}\n`);
    for (const { container } of await find('shop')) {
      const asked = ['exec', container.id, 'nslookup', 'newcomer', DOCKERS_RESOLVER];
      const { stdout } = await bed.docker(container.host, ...asked);
      expect(stdout).toContain(DOCKERS_RESOLVER);
      expect(stdout).not.toMatch(/^Address: /m);
    }
  });

  it('works again after the newer Docker was restarted', async () => {
    await bed.stopEngine(NEWER);
    await bed.startEngine(NEWER);
    const took = await scene.timed(() =>
      until('containers of both reach each other', scene.HEAL_MS, async () => {
        const shop = await find('shop');
        return shop.length === 2 && (await clientsSeen(shop)).join() === allSeen(shop).join();
      }),
    );
    scene.measured('newer Docker answers again until its containers are reached', took);
    const [, target] = await find('shop');
    expect(await fromOutside(bed, NEWER, target!.address)).toBe('timeout');
  });

  it('starts tasks again that their engine has ended, even if they should restart only on failure', async () => {
    await scene.deploy(bed, OLD, 'jobs', JOBS);
    const all = [OLD, NEWER];
    await Promise.all(all.map((index) => bed.stopEngine(index)));
    await Promise.all(all.map((index) => bed.startEngine(index)));
    await until(
      'it runs on both',
      scene.HEAL_MS,
      async () => (await running(bed, 'jobs_quick')).length === 2,
    );
  });
});
