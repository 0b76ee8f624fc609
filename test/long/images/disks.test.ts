// Logs and images do not fill the disks. Host 1 has the classic image store, and host 2 that of containerd.

import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ImageList } from '../../../protocol/base/contract/images.ts';
import type { ManagedImage } from '../../../protocol/reconcile/images/removal.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { containersOf, running } from '../../hosts/containers.ts';
import { BUSYBOX_IMAGE, WEB_IMAGE } from '../../hosts/images.ts';
import { tell } from '../../hosts/mesh.ts';
import { registryAvailable, registryOf } from '../../hosts/registry.ts';
import { cli, deploy, HEAL_MS, idsOf, mesh, untilAllAlive } from '../../hosts/scenario.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: logs and images on real hosts, because ${ready.why}`);

const HOSTS = [1, 2];
const LIMIT = { Type: 'json-file', Config: { 'max-file': '3', 'max-size': '10m' } };
const on = (host: number): string => `deploy: {placement: {constraints: ["node.hostname==h${host}"]}}`;

let bed: Bed;

async function restartEngine(host: number, settings: object): Promise<void> {
  await bed.stopEngine(host);
  const script =
    'mkdir -p /etc/docker && mount -t tmpfs tmpfs /etc/docker && echo "$0" > /etc/docker/daemon.json';
  ok(await bed.exec(host, ['sh', '-c', script, JSON.stringify(settings)]));
  await bed.startEngine(host);
}

async function logConfigOf(service: string): Promise<unknown> {
  const [task] = await running(bed, service);
  return (
    task &&
    JSON.parse(ok(await bed.docker(task.host, 'inspect', '-f', '{{json .HostConfig.LogConfig}}', task.id)))
  );
}

/** Builds a new release on host 1, and returns its exact name. */
async function release(stack: string, more: string): Promise<string> {
  const cwd = join(bed.host(1).dir, stack);
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'blob'), randomBytes(100_000));
  writeFileSync(join(cwd, 'Dockerfile'), `FROM ${WEB_IMAGE}\nCOPY blob /www/blob\n`);
  writeFileSync(join(cwd, 'compose.yml'), `services: {app: {build: ., stop_grace_period: 0s, ${more}}}`);
  ok(await bed.exec(1, ['shoal', 'deploy', '--build', stack], { cwd }));
  return JSON.parse((await cli(bed.host(1), 'history', `${stack}_app`, '--json')).out).data[0].image;
}

const has = async (host: number, image: string) =>
  (await bed.docker(host, 'image', 'inspect', image)).code === 0;
const idsOn = async (host: number) =>
  ok(await bed.docker(host, 'images', '-aq', '--no-trunc'))
    .split('\n')
    .sort();
const listed = async (): Promise<ImageList> =>
  JSON.parse((await cli(bed.host(2), 'image', 'ls', '--json')).out).data;

async function remove(stack: string): Promise<void> {
  await tell(bed.host(1), 'rm', '--stack', stack);
  await until(`the containers of ${stack} are gone`, HEAL_MS, async () =>
    (await containersOf(bed)).every(({ task }) => !task.startsWith(`${stack}_`)),
  );
}

async function prune(): Promise<void> {
  const { code, out, err } = await cli(bed.host(1), 'image', 'prune');
  expect(code, out + err).toBe(0);
}

describe.skipIf(!ready.ok)('the disks of hosts', () => {
  beforeAll(async () => {
    bed = await mesh('disks', 2, { classicStore: [1] });
  });
  afterAll(() => bed?.down());

  it('get a limit for logs unless the service or the engine has one', async () => {
    const idle = `image: "${BUSYBOX_IMAGE}", stop_grace_period: 0s`;
    const services = [
      `plain: {${idle}, volumes: [/data], ${on(1)}}`,
      `other: {${idle}, volumes: [/data], ${on(2)}}`,
      `own: {${idle}, logging: {options: {max-size: 1m}}}`,
      `local: {${idle}, logging: {driver: local}}`,
    ];
    await deploy(bed, 1, 'logs', `services: {${services.join(', ')}}`);
    expect(await logConfigOf('logs_plain')).toEqual(LIMIT);
    expect(await logConfigOf('logs_other')).toEqual(LIMIT);
    expect(await logConfigOf('logs_own')).toEqual({ Type: 'json-file', Config: { 'max-size': '1m' } });
    expect(await logConfigOf('logs_local')).toEqual({ Type: 'local', Config: {} });
    // The first container of a new agent must keep the volume that it takes over.
    for (const service of ['logs_plain', 'logs_other']) {
      const [task] = await running(bed, service);
      ok(await bed.docker(task!.host, 'exec', task!.id, 'sh', '-c', 'echo kept >/data/file'));
      await bed.stopAgent(task!.host);
      await bed.startAgent(task!.host);
      await untilAllAlive(bed);
      expect(idsOf(await running(bed, service))).toEqual(idsOf([task!]));
      await tell(bed.host(1), 'restart', service);
      expect(idsOf(await running(bed, service))).not.toEqual(idsOf([task!]));
      expect(await tell(bed.host(1), 'exec', `${service}.1`, 'cat', '/data/file')).toContain('kept');
    }
    await restartEngine(2, { 'log-opts': { 'max-size': '77m' } });
    // The task keeps its container through the restart of its engine, and only a new one gets the setting.
    const ofNewContainer = () =>
      tell(bed.host(1), 'restart', 'logs_other').then(() => logConfigOf('logs_other'), String);
    await expect
      .poll(ofNewContainer, { timeout: HEAL_MS, interval: 500 })
      .toEqual({ Type: 'json-file', Config: { 'max-size': '77m' } });
    await remove('logs');
  });

  it("lose the images that shoal has pulled, and keep a user's", async () => {
    const registry = registryOf(bed, 5000);
    await registry.start();
    const names = ['ours', 'theirs', 'both'];
    const nameOf = (name: string) => `${registry.address}/${name}`;
    for (const name of names) await registry.push(1, name, name);
    ok(await bed.docker(1, 'rmi', ...names.map(nameOf)));
    for (const host of HOSTS) ok(await bed.docker(host, 'pull', nameOf('theirs')));
    const services = names.map(
      (name) => `${name}: {image: "${nameOf(name)}", stop_grace_period: 0s, deploy: {mode: global}}`,
    );
    await deploy(bed, 1, 'pulled', `services: {${services.join(', ')}}`);
    for (const host of HOSTS) ok(await bed.docker(host, 'pull', nameOf('both')));
    await prune();
    const { images } = await listed();
    const of = (name: string) => images.filter(({ services }) => services.includes(`pulled_${name}`));
    expect(of('ours').map(({ origin }) => origin)).toEqual(['pulled', 'pulled']);
    expect(of('theirs').map(({ origin }) => origin)).toEqual([null, null]);
    await remove('pulled');
    await prune();
    for (const [at, host] of HOSTS.entries()) {
      expect(await has(host, of('ours')[at]!.id)).toBe(false);
      for (const image of [nameOf('theirs'), nameOf('both'), BUSYBOX_IMAGE])
        expect(await has(host, image), image).toBe(true);
    }
  });

  it('keep the builds of a history, and lose all of them with the service', async () => {
    const before = await Promise.all(HOSTS.map(idsOn));
    const releases: string[] = [];
    for (let count = 0; count < 2; count += 1) releases.push(await release('old', 'deploy: {mode: global}'));
    await prune();
    expect((await listed()).images).toContainEqual(
      expect.objectContaining({ host: 'h2', origin: 'built', use: 'current', services: ['old_app'] }),
    );
    for (const host of HOSTS) for (const image of releases) expect(await has(host, image), image).toBe(true);
    await remove('old');
    await until('no image is needed', HEAL_MS, async () =>
      (await listed()).images.every(({ origin, use }) => origin !== 'built' || use === 'unused'),
    );

    await bed.stopAgent(2);
    const partly = await cli(bed.host(1), 'image', 'prune', '--json');
    expect([partly.code, JSON.parse(partly.out).data.silent]).toMatchObject([1, [{ host: 'h2' }]]);
    // The notes of host 2 say that the grace is over, so it needs no command.
    const file = join(bed.host(2).dataDir, 'images.json');
    const notes: ManagedImage[] = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(
      file,
      JSON.stringify(notes.map((note) => ({ ...note, unneededSince: note.unneededSince && 1 }))),
    );
    await bed.startAgent(2);
    await untilAllAlive(bed);
    await expect.poll(() => idsOn(2), { timeout: HEAL_MS, interval: 500 }).toEqual(before[1]);
    await prune();
    expect(await idsOn(1)).toEqual(before[0]);
  });

  it('get a built image back after docker system prune -a', async () => {
    const former = await release('kept', on(1));
    const image = await release('kept', `volumes: ["./data:/data"], ${on(1)}`);
    await until('host 2 has its copy', HEAL_MS, () => has(2, image));
    await until(
      'the former task has ended',
      HEAL_MS,
      async () => (await running(bed, 'kept_app')).length === 1,
    );
    for (const host of HOSTS) ok(await bed.docker(host, 'system', 'prune', '-af'));
    expect(await has(2, image)).toBe(false);
    await bed.kill(1);
    await bed.raise(1);
    await until('the task runs again', HEAL_MS, async () => (await running(bed, 'kept_app')).length === 1);
    await expect.poll(() => has(2, image), { timeout: 60_000 + HEAL_MS, interval: 2_000 }).toBe(true);
    const versions = JSON.parse(await tell(bed.host(1), 'history', 'kept_app', '--json')).data;
    expect(versions).toMatchObject([{ image }, { image: former, isImageGone: true }]);
    expect(versions[0].isImageGone).toBeFalsy();
  });
});
