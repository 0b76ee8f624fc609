// A stack with three volumes loses the host of its data, and the one printed command brings it back (rules
// D20, D32, G3).
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { prepareResticImage, testedRestic } from '../../hosts/restic.ts';
import { cli, HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { untilCopied, volumesAt } from './standby.ts';

const SLEEPER = { command: ['sleep', '1d'], init: true };
const NAMES = ['db', 'queue', 'web'];

const shopFile = (to: string): string =>
  JSON.stringify({
    services: {
      db: { ...SLEEPER, image: BUSYBOX_IMAGE, volumes: ['db:/data'] },
      queue: { ...SLEEPER, image: 'shoal/queue:test', volumes: ['queue:/data'] },
      web: { ...SLEEPER, build: '.', volumes: ['web:/data'] },
      worker: { ...SLEEPER, build: '.' },
    },
    volumes: { db: { 'x-shoal': { copies: 1, every: '5s' } }, queue: {}, web: {} },
    secrets: { pass: { content: 'pass' } },
    'x-shoal': { backup: { to, schedule: '0 0 29 2 *', password: 'pass' } },
  });

it.skipIf(!available().ok)('one command brings three volumes back', { timeout: 900_000 }, async () => {
  const bed = await mesh('long-recover', 3);
  onTestFinished(() => bed.down());
  await prepareResticImage(bed);
  for (const { index } of bed.hosts()) ok(await bed.docker(index, 'tag', BUSYBOX_IMAGE, 'shoal/queue:test'));
  // All hosts of a bed see these folders, like a share.
  const [project, to] = [join(bed.host(1).dir, 'shop'), join(bed.host(1).dir, 'share')];
  for (const folder of [project, to]) mkdirSync(folder);
  writeFileSync(join(project, 'Dockerfile'), `FROM ${BUSYBOX_IMAGE}\nENV APP=shop\n`);
  writeFileSync(join(project, 'compose.yaml'), shopFile(to));
  ok(await bed.shoal(1, 'deploy', '-f', join(project, 'compose.yaml'), '--timeout', '3m', 'shop'));
  const homes = async (index: number) => [
    ...new Set((await volumesAt(bed.host(index))).map(({ host }) => host)),
  ];
  const [home = '', ...others] = await homes(1);
  expect(others).toEqual([]);
  const lost = Number(home?.slice(1));
  const asker = bed.host((lost % 3) + 1);
  const inAll = (script: string) =>
    Promise.all(NAMES.map((name) => tell(asker, 'exec', `shop_${name}`, 'sh', '-c', script)));

  const restic = async (words: string) =>
    ok(
      await bed.exec(asker.index, [
        'sh',
        '-ec',
        `RESTIC_PASSWORD=pass ${testedRestic.path} --no-cache -r ${to} ${words}`,
      ]),
    );
  const archives = async (): Promise<{ id: string; paths: string[] }[]> =>
    JSON.parse(await restic('snapshots --json --tag shared=stack'));
  await tell(asker, 'backups', 'run', 'shop');
  const saved = await archives();
  await inAll('echo saved >> /data/rows');
  await tell(asker, 'backups', 'run', 'shop');
  expect([saved.length, await archives()]).toEqual([3, saved]);
  const indexes = await Promise.all(
    saved.map(({ id, paths }) => restic(`dump ${id} ${paths[0]} | tar -xO manifest.json`)),
  );
  expect(indexes.filter((text) => text.includes('web') && text.includes('worker'))).toHaveLength(1);

  await inAll('echo late >> /data/rows');
  await untilCopied(bed, asker.index, Date.now(), 'shop_db');
  await bed.kill(lost);
  const fixes = await until('the status offers a command', HEAL_MS, async () => {
    const [problems = ''] = (await cli(asker, 'status')).out.split('\n\nrisk');
    return problems.match(/(?<=^ +(?:fix|or|and): +)shoal .+/gm) ?? undefined;
  });
  expect(fixes).toEqual(['shoal recover shop']);
  const { code, out, err } = await cli(asker, 'recover', 'shop', '--yes');
  console.info(out, err);
  expect(code, err).toBe(0);
  expect(out).toMatch(/shop_db +the standby copy/);
  expect(await inAll('xargs < /data/rows')).toEqual(['saved late', 'saved', 'saved']);
  expect(await homes(asker.index)).toHaveLength(1);
  const listed = await tell(asker, 'volume', 'ls');
  console.info(listed);
  expect(listed.match(/^shop_\S+/gm)).toEqual(NAMES.map((name) => `shop_${name}`));
});
