// Backups, restores, `cp` and images between real hosts: past the agents, and over the calls.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { EXEC_FRAME, execFrame, exitFrame } from '../../../protocol/base/formats/exec-frames.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { folderOf } from './answers.ts';

const BYTES = 20e6;
const on = (host: number) => ({ placement: { constraints: [`node.hostname == h${host}`] } });
const idle = { image: BUSYBOX_IMAGE, command: ['sleep', '9999'], stop_grace_period: '1s' };
/** Takes no data until /run/go exists. */
const SLOWLY = '{ until [ -e /run/go ]; do sleep 0.2; done; cat > /run/slow.tar; }';

describe.skipIf(!available().ok)('bulk data between two hosts', () => {
  let bed: Bed;
  let sum: string;

  const sh = (index: number, script: string) => bed.exec(index, ['bash', '-eo', 'pipefail', '-c', script]);
  const sumOf = async (index: number, script: string): Promise<string> =>
    ok(await sh(index, `${script} | sha256sum`));
  const inVolume = (index: number, name: string): string =>
    `${folderOf(bed.host(index), `b_data${index}`)}/${name}`;
  const exportsOf = (index: number): string => `${folderOf(bed.host(index), 'shoal-mirrors')}/export`;
  const eventually = (what: string, isSo: () => Promise<boolean>) =>
    until(what, 60_000, async () => (await isSo()) || undefined);
  const textOf = (path: string): string => readFileSync(path, 'utf8');

  function carriersOf(index: number): number[] {
    const pid = bed.agentPid(index);
    const children = textOf(`/proc/${pid}/task/${pid}/children`).split(' ').filter(Boolean).map(Number);
    return children.filter((child) => {
      try {
        return textOf(`/proc/${child}/cmdline`).includes('carrier');
      } catch {
        return false;
      }
    });
  }
  const noCarriers = () =>
    eventually('no carrier is left', async () => [1, 2].flatMap(carriersOf).length === 0);

  /** The bytes that the main thread of an agent has read. */
  function readBy(index: number): number {
    const pid = bed.agentPid(index);
    return Number(/rchar: (\d+)/.exec(textOf(`/proc/${pid}/task/${pid}/io`))?.[1]);
  }

  async function expectPastAgents(work: () => Promise<void>): Promise<void> {
    const before = [1, 2].map(readBy);
    await work();
    for (const [at, bytes] of before.entries()) expect(readBy(at + 1) - bytes).toBeLessThan(BYTES / 4);
    await noCarriers();
  }

  /** Counts how often Docker on h2 pauses a container during an action. */
  async function pausesDuring(action: () => Promise<unknown>): Promise<number> {
    // Docker rounds `--until=0s` down to a whole second.
    const now = (): string => (Date.now() / 1_000).toFixed(3);
    const since = `--since=${now()}`;
    await action();
    const events = ok(await bed.docker(2, 'events', since, `--until=${now()}`, '--format={{.Action}}'));
    return events.split('\n').filter((event) => event === 'pause').length;
  }

  /** Reads and writes the files of host `far` with commands on host `near`. */
  async function copyFiles(near: number, far: number): Promise<void> {
    ok(await sh(near, `shoal volume backup b_data${far} > /run/data.tar`));
    expect(await sumOf(near, 'tar -xOf /run/data.tar ./blob')).toBe(sum);
    ok(await sh(far, `rm ${inVolume(far, 'blob')}`));
    ok(await sh(near, `shoal volume restore b_data${far} < /run/data.tar; rm /run/data.tar`));
    ok(await sh(near, `shoal cp b_app${far}:/data/blob /run/got`));
    ok(await sh(near, `shoal cp /run/got b_app${far}:/data/back; rm /run/got`));
    expect(await sumOf(far, `cat ${inVolume(far, 'back')}`)).toBe(sum);
    ok(await sh(far, `rm ${inVolume(far, 'back')}`));
  }

  /** Builds an image on one host, and runs it on the other. */
  async function sendImage(from: number, to: number, stack: string): Promise<void> {
    const dir = join(bed.host(from).dir, stack);
    mkdirSync(dir);
    writeFileSync(join(dir, 'Dockerfile'), `FROM ${BUSYBOX_IMAGE}\nCOPY blob /blob\n`);
    const app = { ...idle, image: undefined, build: '.', deploy: on(to) };
    writeFileSync(join(dir, 'compose.yml'), JSON.stringify({ services: { app } }));
    ok(await sh(from, `head -c ${BYTES} /dev/urandom > ${dir}/blob`));
    ok(await sh(from, `DOCKER_BUILDKIT=0 shoal deploy --build -f ${dir}/compose.yml ${stack}`));
    const there = await sumOf(to, `docker exec $(docker ps -qf name=${stack}_app) cat /blob`);
    expect(there).toBe(await sumOf(from, `cat ${dir}/blob`));
  }

  beforeAll(async () => {
    bed = await scene.mesh('e2e-bulk', 2);
    const app = (index: number) => ({ ...idle, volumes: [`data${index}:/data`], deploy: on(index) });
    const file = { services: { app1: app(1), app2: app(2) }, volumes: { data1: null, data2: null } };
    await scene.deploy(bed, 1, 'b', JSON.stringify(file));
    const blob = join(bed.host(1).dir, 'blob');
    sum = await sumOf(1, `head -c ${BYTES} /dev/urandom | tee ${blob}`);
    for (const index of [1, 2]) ok(await sh(index, `cp ${blob} ${inVolume(index, 'blob')}`));
  });

  afterAll(() => bed?.down());

  it('files pass neither agent, whichever host has dialled the link', () =>
    expectPastAgents(async () => {
      await copyFiles(1, 2);
      await copyFiles(2, 1);
    }));

  it('an image passes neither agent', async () => {
    const before = readBy(2);
    await sendImage(1, 2, 'built');
    expect(readBy(2) - before).toBeLessThan(BYTES / 4);
    await noCarriers();
  });

  it.each([
    ['shoal volume backup b_data2 --before "echo not-today; false"', 'not-today'],
    ['shoal volume backup b_data1 | head -c 9000000 | shoal volume restore b_data2', 'shoal: '],
    ['shoal cp /etc/passwd b_app2:/no/such/file', '/no/such'],
  ])('%s fails with its reason, and changes nothing', async (command, reason) => {
    const { code, stderr } = await sh(1, `${command} > /dev/null`);
    expect(code).toBe(1);
    expect(stderr).toContain(reason);
    expect(await sumOf(2, `cat ${inVolume(2, 'blob')}`)).toBe(sum);
    await noCarriers();
  });

  it('input that a client sends before the upgrade arrives whole', async () => {
    const path = join(bed.host(1).dir, 'early.tar');
    ok(await sh(1, `tar -C ${bed.host(1).dir} --transform s/blob/early/ -cf ${path} blob`));
    const tar = readFileSync(path);
    const body = JSON.stringify({ target: 'b_app2', action: 'write', path: '/tmp' });
    const socket = connect(bed.host(1).shoalSocket);
    const head = `Host: agent\r\nConnection: Upgrade\r\nUpgrade: shoal-exec\r\nContent-Length: ${body.length}`;
    socket.write(`POST /shoal/v1/copy HTTP/1.1\r\n${head}\r\n\r\n${body}`);
    for (let at = 0; at < tar.length; at += 50_000)
      socket.write(execFrame(EXEC_FRAME.input, tar.subarray(at, at + 50_000)));
    socket.write(execFrame(EXEC_FRAME.endInput));
    expect([...(await buffer(socket)).subarray(-9)]).toEqual([...exitFrame(0)]);
    expect(await sumOf(1, 'shoal exec b_app2 cat /tmp/early')).toBe(sum);
  });

  it.each([1, 2])(
    'a backup fails if the carrier of host %i is killed, and the task goes on',
    async (index) => {
      const backup = sh(1, `rm -f /run/go; shoal volume backup b_data2 | ${SLOWLY}`);
      await eventually('both carriers run', async () => [1, 2].flatMap(carriersOf).length === 2);
      process.kill(carriersOf(index)[0]!, 'SIGKILL');
      await sh(1, 'touch /run/go');
      expect((await backup).code).not.toBe(0);
      await noCarriers();
      await eventually('the task runs', async () => !ok(await bed.docker(2, 'ps')).includes('(Paused)'));
    },
  );

  it('a task runs while its snapshot is read, and a killed agent leaves no snapshot', async () => {
    const hasSnapshot = async () => existsSync(join(exportsOf(2), 'b_data2'));
    const begins = '{ head -c 1 > /dev/null; touch /run/begun; cat; }';
    const backup = sh(1, `rm -f /run/go; shoal volume backup b_data2 | ${begins} | ${SLOWLY}`);
    await eventually('the tar begins', async () => (await sh(1, 'test -e /run/begun')).code === 0);
    ok(await sh(2, 'docker exec $(docker ps -qf name=b_app2) true'));
    expect(await hasSnapshot()).toBe(true);
    await bed.stopAgent(2, 'SIGKILL');
    await sh(1, 'touch /run/go');
    expect((await backup).code).toBe(1);
    await bed.startAgent(2);
    await eventually('the snapshot is deleted', async () => !(await hasSnapshot()));
    await scene.untilAllAlive(bed);
  });

  it('a snapshot freezes its task without telling Docker (rule M6)', async () => {
    expect(await pausesDuring(() => sh(2, 'shoal volume backup b_data2 > /dev/null').then(ok))).toBe(0);
  });

  it('a backup without room for a snapshot is whole, pauses the task, and has a note', async () => {
    const store = exportsOf(2);
    ok(await sh(2, `mount -t tmpfs -o size=1m none ${store}`));
    const pauses = await pausesDuring(async () => {
      const backup = await sh(1, 'shoal volume backup b_data2 > /run/slow.tar');
      ok(await sh(2, `umount ${store}`));
      expect(backup).toMatchObject({ code: 0, stderr: expect.stringContaining('b_data2') });
    });
    expect(pauses).toBe(1);
    expect(await sumOf(1, 'tar -xOf /run/slow.tar ./blob')).toBe(sum);
  });

  it('a restore whose client is killed leaves nothing behind', async () => {
    const input = `{ tar -C ${inVolume(1, '')} -cf - . | head -c 9000000; until [ -e /run/go ]; do sleep 0.2; done; }`;
    const client = `sh -c 'echo $$ > /run/client.pid; exec shoal volume restore b_data2'`;
    const restore = sh(1, `rm -f /run/go; set +e; ${input} | ${client}`);
    const isArriving = async () => existsSync(inVolume(2, '../._data.shoal-new/blob'));
    await eventually('the files arrive', isArriving);
    ok(await sh(1, 'kill -KILL $(cat /run/client.pid); touch /run/go'));
    await restore;
    await eventually('the files are deleted', async () => !(await isArriving()));
    await noCarriers();
    expect(await sumOf(2, `cat ${inVolume(2, 'blob')}`)).toBe(sum);
  });

  it('files go over the call if a firewall lets no new connection in', async () => {
    const rule =
      'add table inet shut; add chain inet shut in { type filter hook input priority -10; }; add rule inet shut in iifname eth0 tcp flags syn drop';
    for (const index of [1, 2]) ok(await bed.exec(index, ['nft', rule]));
    const before = readBy(1);
    expect(await sumOf(1, 'shoal volume backup b_data2 > /run/slow.tar; tar -xOf /run/slow.tar ./blob')).toBe(
      sum,
    );
    expect(readBy(1) - before).toBeGreaterThan(BYTES);
    for (const index of [1, 2]) ok(await bed.exec(index, ['nft', 'delete table inet shut']));
  });
});
