// The previews of docs/guides/ci-and-previews.md on real hosts, with Debian's BIND and pebble.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { socketOfKey, usersFlags } from '../../cli/user-socket.ts';
import { ok, until } from '../../hosts/bed.ts';
import { eventsAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import { startAuthority } from '../../hosts/public/authority.ts';
import { BIND_TOOLS, startBind } from '../../hosts/public/bind.ts';
import { askOutside, outsideOf } from '../../hosts/public/dns.ts';
import { addZone, untilNamed } from '../../hosts/public/first-address.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready, untilReady } from '../../hosts/public/world.ts';
import { cli, HEAL_MS, mesh, servicesAt, untilAllAlive } from '../../hosts/scenario.ts';
import { setUp } from '../../hosts/setup.ts';
import { madeUpKey } from '../../unit/made-up-key.ts';

const installed = ready.ok ? await setUp(console.warn, BIND_TOOLS) : ready;
const WILDCARD = '*.preview.z.test';
const PREVIEW = `services:
  web:
    image: shoal/web:test
    volumes: [data:/data]
    deploy: {replicas: 2, labels: {shoal.host: "$STACK.preview.z.test"}}
volumes:
  data:
`;

async function meshWithZone() {
  const bed = await mesh('e2e-previews', 2);
  onTestFinished(() => bed.down());
  const first = bed.host(1);
  const bind = await startBind(first.dir, outsideOf(bed), 53, 'z.test', []);
  onTestFinished(() => bind.close());
  const authority = await startAuthority(bed);
  onTestFinished(() => authority.close());
  await bed.stopAgent(1, 'SIGTERM');
  await bed.startAgent(1, { extraFlags: usersFlags(first.dir) });
  await Promise.all([askOutside(bed), prepareCaddyImage(bed), untilAllAlive(bed)]);
  await tell(first, 'domains', 'set', '--image', CADDY_IMAGE, ...authority.flags);
  await addZone(bed, bind, 'z.test');
  return { bed, first, bind, authority };
}

it.skipIf(!installed.ok)(
  'a preview has its certificate and password at once, and expires with its volumes',
  async () => {
    const { bed, first, bind, authority } = await meshWithZone();
    ok(
      await bed.exec(1, ['shoal', 'access', 'set', 'testers', '--user', 'qa', '--password-stdin'], {
        input: 'open sesame',
      }),
    );
    const add = [
      'user',
      'add',
      'ci',
      '-',
      '--role',
      'deploy',
      '--stack',
      'pr-*',
      '--domain',
      WILDCARD,
      '--access',
      'testers',
    ];
    ok(await bed.exec(1, ['shoal', ...add], { input: madeUpKey(1) }));
    await untilNamed(bind, 'any.preview.z.test', bed.hosts());
    await untilReady(bed, WILDCARD);
    expect(await cli(first, 'doctor')).toMatchObject({ code: 0 });

    const socket = await socketOfKey(first.dir, madeUpKey(1));
    const file = join(first.dir, 'preview.yml');
    writeFileSync(file, PREVIEW);
    const deploy = (STACK: string, time: string) =>
      shoal(['deploy', '-f', file, '--expires', time, '--timeout', '3m', STACK], { socket, env: { STACK } });
    ok(await bed.docker(2, 'volume', 'create', 'pr-7_data'));
    expect(await deploy('pr-7', '7d')).toMatchObject({
      code: 1,
      err: expect.stringContaining('pr-7_data'),
    });
    expect(await deploy('pr-41', '7d')).toMatchObject({ code: 0 });
    expect(await deploy('pr-42', '7d')).toMatchObject({ code: 0 });
    const statusOf = async (name: string, auth?: string) =>
      (await visit(bed.host(2).address, `https://${name}.preview.z.test/`, { ca: authority.root, auth }))
        .status;
    await expect.poll(() => statusOf('pr-42', 'qa:open sesame'), { timeout: HEAL_MS }).toBe(200);
    expect([await statusOf('pr-42'), await statusOf('pr-43')]).toEqual([401, 404]);
    expect(authority.done.map(({ step }) => step)).toEqual(['order', 'finalize']);
    const preview = async () => (await servicesAt(first)).find(({ stack }) => stack === 'pr-42');
    expect(await preview()).toMatchObject({ expiresAt: expect.any(String) });

    expect(await deploy('pr-42', '5s')).toMatchObject({ code: 0 });
    const volumes = async () =>
      (await Promise.all([1, 2].map(async (index) => ok(await bed.docker(index, 'volume', 'ls', '--quiet')))))
        .join('\n')
        .match(/^pr-.*/gm)
        ?.sort();
    await until('the volumes are deleted', HEAL_MS, async () => !`${await volumes()}`.includes('pr-42'));
    expect(await volumes()).toEqual(['pr-41_data', 'pr-7_data']);
    const kinds = (await eventsAt(first))
      .filter(({ text }) => text.includes('pr-42'))
      .map(({ kind }) => kind);
    expect(kinds.join()).toMatch(/stack\.expiring.*stack\.expired/);
    expect(await preview()).toBeUndefined();
    await expect.poll(() => tell(first, 'volume', 'ls', '--json')).not.toContain('pr-42');
  },
);
