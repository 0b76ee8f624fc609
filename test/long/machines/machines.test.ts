// Long log lines, odd file names, and engines that confine containers. SELinux and snap are stand-ins;
// userns-remap is real.
import { chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, ok, prepareImages, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { cli, deploy, HEAL_MS, mesh, tasksAt, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { type Pretence, standIn } from './stand-in.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: machines, because ${ready.why}`);

let bed: Bed;
const at = (name: string): string => join(bed.host(1).dir, name);
const shoal = (...args: string[]) => cli(bed.host(1), ...args);
const BASE = 'image: shoal/busybox:test, stop_grace_period: 0s';
/** The advice for a host with Docker from snap. */
const NAMES_SNAP = /apt-get install docker\.io/;
const QUICKLY = ['--monitor', '0'];

const withFiles = (more: string): string => `services:
  app:
    {${BASE}, command: [sleep, '9999'], deploy: {placement: {constraints: [node.hostname==h1]}},
     secrets: [{source: pw, uid: '1000', gid: '1000', mode: 0400}], configs: [{source: conf, mode: 0400}], ${more}}
secrets: {pw: {file: ./pw}}
configs: {conf: {content: setting}}`;

async function containerOf(service: string): Promise<string> {
  const [{ id = '' } = {}] = await running(bed, service);
  return id;
}
const inside = async (service: string, user: string, script: string) =>
  ok(await bed.docker(1, 'exec', '-u', user, await containerOf(service), 'sh', '-c', script));

async function restartAgent(...extraFlags: string[]): Promise<void> {
  await bed.stopAgent(1);
  await bed.startAgent(1, { extraFlags });
  await untilAllAlive(bed);
}

async function pretend(name: string, pretence: Pretence): Promise<void> {
  const close = await standIn(bed.host(1).dockerSocket, at(name), pretence);
  onTestFinished(async () => {
    await restartAgent();
    close();
  });
  await restartAgent('--engine', `unix://${at(name)}`);
}

describe.skipIf(!ready.ok)('machines', () => {
  beforeAll(async () => {
    bed = await mesh('machines', 2);
    writeFileSync(at('pw'), 'hush');
  });
  afterAll(() => bed?.down());

  it('print a long log line whole, also from another host and with a terminal', async () => {
    const script = `head -c 200000 /dev/zero | tr ''\\0'' x; echo; printf ''end\\r\\n''; sleep 9999`;
    const service = `${BASE}, command: [sh, -c, '${script}'], deploy: {placement: {constraints: [node.hostname==h2]}}`;
    await deploy(bed, 1, 'log', `services: {a: {${service}}, tty: {${service}, tty: true}}`, ...QUICKLY);
    for (const name of ['log_a', 'log_tty']) {
      const read = async () => (await shoal('logs', '--no-prefix', name)).out;
      await until(`${name} has written all`, HEAL_MS, async () => (await read()).includes('end'));
      expect((await read()).replace(/x+/, (all) => String(all.length))).toBe('200000\nend\r\n');
    }
  });

  it('copy names that are not UTF-8 into a task and back', async () => {
    mkdirSync(at('odd'));
    const names = ['a\xe8', 'a\xe9', `${'n'.repeat(120)}\xe9`];
    for (const name of names) writeFileSync(Buffer.from(at(`odd/${name}`), 'latin1'), name);
    expect(await shoal('cp', at('odd'), 'log_a:/there')).toMatchObject({ code: 0, err: '' });
    expect(await shoal('cp', 'log_a:/there', at('back'))).toMatchObject({ code: 0, err: '' });
    expect(readdirSync(at('back'), 'latin1').sort()).toEqual(names);
  });

  it('with SELinux label files, z and Z, and replace no container for them', async () => {
    const mounts = (one: string, two: string) =>
      `volumes: ['./own:/own${one}', './all:/all${two}', './no:/no']`;
    await deploy(bed, 1, 'se', withFiles(mounts('', '')), ...QUICKLY);
    const before = await containerOf('se_app');
    chmodSync(bed.host(1).dataDir, 0o755);
    await pretend('selinux.sock', { info: { SecurityOptions: ['name=selinux'] } });
    expect(statSync(bed.host(1).dataDir).mode & 0o777).toBe(0o700);
    await deploy(bed, 1, 'se', withFiles(mounts(':Z', ':z')), ...QUICKLY);
    expect(await containerOf('se_app')).toBe(before);
    expect(await shoal('restart', 'se_app')).toMatchObject({ code: 0 });
    const format = '{{range .Mounts}}{{.Destination}}={{.Mode}} {{end}}';
    const modes = ok(await bed.docker(1, 'inspect', '-f', format, await containerOf('se_app')));
    expect(modes.trim().split(' ').sort()).toEqual([
      '/all=rw,z',
      '/conf=ro,Z',
      '/no=',
      '/own=rw,Z',
      '/run/secrets/pw=ro,Z',
    ]);
    expect(await inside('se_app', '1000', 'cat /run/secrets/pw')).toBe('hush');
    await shoal('rm', '--stack', 'se');
  });

  it('with Docker from snap say so in doctor and in the task that fails', async () => {
    const info = { DockerRootDir: '/var/snap/docker/common/var-lib-docker' };
    await pretend('snap.sock', { info, hidden: bed.host(1).dataDir });
    await deploy(bed, 1, 'snap', withFiles('init: false'), '--detach');
    await until('the task names the snap', HEAL_MS, async () =>
      (await tasksAt(bed.host(1))).some(({ message }) => NAMES_SNAP.test(message ?? '')),
    );
    for (const host of bed.hosts()) {
      const { code, out } = await cli(host, 'doctor', '--network', '--json');
      expect(out).toMatch(NAMES_SNAP);
      expect(code).toBe(1);
    }
    await shoal('rm', '--stack', 'snap');
  });

  it('with userns-remap give files and new folders to the users of the container', async () => {
    await bed.stopEngine(1);
    writeFileSync(at('subid'), 'nobody:200000:65536\nnogroup:300000:65536\n');
    const setUp = `mount --bind ${at('subid')} /etc/subuid && mount --bind ${at('subid')} /etc/subgid &&
      mount -t tmpfs tmpfs /etc/docker && echo '{"userns-remap": "nobody:nogroup"}' > /etc/docker/daemon.json`;
    ok(await bed.exec(1, ['sh', '-c', setUp]));
    await bed.startEngine(1);
    await prepareImages(bed);
    await deploy(bed, 1, 'ns', withFiles("volumes: ['./fresh:/data']"), ...QUICKLY);
    expect(await inside('ns_app', '0', 'cat /proc/self/uid_map')).toContain('200000');
    expect(await inside('ns_app', '1000', 'cat /run/secrets/pw; stat -c %u:%g /run/secrets/pw')).toMatch(
      /^hush1000:1000/,
    );
    expect(await inside('ns_app', '0', 'touch /data/file && cat /conf')).toBe('setting');
    await deploy(bed, 1, 'own', withFiles('userns_mode: host'), ...QUICKLY);
    expect(await inside('own_app', '1000', 'cat /run/secrets/pw')).toBe('hush');
  });
});
