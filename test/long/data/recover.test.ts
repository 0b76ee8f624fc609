// A stack with three volumes loses the host of its data, and the one printed command brings it back (rules
// D20, D32, G3). One volume binds a folder.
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

const shopFile = (to: string, device: string): string =>
  JSON.stringify({
    services: {
      db: { ...SLEEPER, image: BUSYBOX_IMAGE, volumes: ['db:/data'] },
      queue: { ...SLEEPER, image: 'shoal/queue:test', volumes: ['queue:/data'] },
      web: { ...SLEEPER, build: '.', volumes: ['web:/data'] },
      worker: { ...SLEEPER, build: '.' },
    },
    volumes: {
      db: { 'x-shoal': { copies: 1, every: '5s' } },
      queue: {},
      web: { driver_opts: { type: 'none', o: 'bind', device } },
    },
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
  // Each host has a disk of its own at this path.
  const disk = join(bed.host(1).dir, 'disk');
  const device = join(disk, 'uploads');
  const sh = async (index: number, script: string) =>
    ok(await bed.exec(index, ['sh', '-ec', script]), script);
  for (const { index } of bed.hosts())
    await sh(index, `mkdir -p ${disk} ${disk}-${index}/uploads; mount --bind ${disk}-${index} ${disk}`);
  writeFileSync(join(project, 'Dockerfile'), `FROM ${BUSYBOX_IMAGE}\nENV APP=shop\n`);
  writeFileSync(join(project, 'compose.yaml'), shopFile(to, device));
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
    sh(asker.index, `RESTIC_PASSWORD=pass ${testedRestic.path} --no-cache -r ${to} ${words}`);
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
  for (const { index } of bed.hosts()) if (index !== lost) await sh(index, `rmdir ${device}`);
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
  const [newHome, ...more] = await homes(asker.index);
  expect(more).toEqual([]);
  const inFolder = () => sh(Number(newHome?.slice(1)), `xargs < ${device}/rows`);
  await inAll('echo bound >> /data/rows');
  expect((await inFolder()).trim()).toBe('saved bound');
  const listed = await tell(asker, 'volume', 'ls');
  console.info(listed);
  expect(listed.match(/^shop_\S+/gm)).toEqual(NAMES.map((name) => `shop_${name}`));

  // A restore in place swaps the folder, and the task must get the new one.
  await tell(asker, 'volume', 'restore', 'shop_web', '--at', 'latest', '--overwrite');
  await until('the task runs again', HEAL_MS, async () => {
    const { code: ended } = await cli(asker, 'exec', 'shop_web', 'sh', '-c', 'echo again >> /data/rows');
    return ended === 0;
  });
  expect((await inFolder()).trim()).toBe('saved again');
});
