/** Mirrors of Docker volumes whose containers write all the time. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { acquireMirrorCopy, installMirror } from '../../../agent/data/mirror/copies.ts';
import { openMirror, PauseTooLong } from '../../../agent/data/mirror/open.ts';
import { findFreezerFile, freezeCgroups } from '../../../agent/drivers/engine/docker/cgroup-freezer.ts';
import { dockerBed, plan } from '../../engine/beds.ts';
import { TEST_IMAGE, whyNoDockerd } from '../../engine/dockerd.ts';
import { H1, hostAround } from '../../engine/mirror/hosts.ts';
import { isInventory, type Recorder, record } from '../../engine/record.ts';

// The test's engine has a pid namespace of its own, so its pids mean nothing here.
vi.mock(import('../../../agent/drivers/engine/docker/cgroup-freezer.ts'), async (original) => {
  const real = await original();
  const { readdirSync } = await import('node:fs');
  const pids = (): number[] => readdirSync('/proc').map(Number).filter(Boolean);
  const findFreezerFile = (id: string) =>
    pids().reduce<string | null>((found, pid) => found ?? real.findFreezerFile(id, pid), null);
  return { ...real, findFreezerFile };
});

const without = whyNoDockerd();
const volumes = ['db', 'uploads'];
/** The database names an upload only after the upload is there. */
const WRITER = `trap "exit 0" TERM; n=0
  while :; do n=$((n+1)); echo $n >>/uploads/rows; usleep 5000; echo $n >>/db/rows; usleep 5000; done`;
const lastRowIn = (folder: string): number =>
  Number(fs.readFileSync(join(folder, 'rows'), 'utf8').split('\n').at(-2));

describe.skipIf(without)(`a mirror of Docker volumes${without ? `: ${without}` : ''}`, () => {
  const dir = fs.mkdtempSync(join(tmpdir(), 'shoal-mirror-docker-'));
  const options = { volumes, host: H1, purpose: 'standby', pauseLimitMs: 60_000 } as const;
  let bed: Awaited<ReturnType<typeof dockerBed>>;
  let host: ReturnType<typeof hostAround>;
  let seen: Recorder;
  let db: string;

  async function expectWriting(): Promise<void> {
    const before = lastRowIn(db);
    await expect.poll(() => lastRowIn(db)).toBeGreaterThan(before);
  }

  async function copySome(copier: typeof host, syncs: number): Promise<void> {
    const mirror = await openMirror(copier, options);
    const pauses: number[] = [];
    for (let sync = 0; sync < syncs; sync += 1) {
      const acknowledged = lastRowIn(db);
      pauses.push((await mirror.sync('frozen')).pauseMs);
      const wholes = await Promise.all(volumes.map((volume) => acquireMirrorCopy(copier, volume, 'standby')));
      const [named = 0, uploaded = 0] = wholes.map((whole) => lastRowIn(whole!.folder));
      expect(named).toBeGreaterThanOrEqual(acknowledged);
      expect([0, 1]).toContain(uploaded - named);
      for (const whole of wholes) whole?.release();
    }
    await mirror.close();
    console.log(`pauses in ms: ${pauses.join(' ')}`);
    await expectWriting();
  }

  const pausesSeenByDocker = async (): Promise<number> => {
    const filters = { event: ['pause'] };
    const events = await bed.daemon.docker.getEvents({
      since: 1,
      until: Math.ceil(Date.now() / 1_000),
      filters,
    });
    return (await text(events)).split('\n').length - 1;
  };

  beforeAll(async () => {
    bed = await dockerBed();
    host = hostAround(bed.open(), dir, H1);
    seen = record(host.engine);
    await seen.until('inventory', isInventory);
    const container = plan('app.1', WRITER, {
      volumes: volumes.map((name) => ({ name, mayCreate: true })),
      options: {
        HostConfig: { Mounts: volumes.map((name) => ({ Type: 'volume', Source: name, Target: `/${name}` })) },
        Healthcheck: { Test: ['CMD', 'true'], Interval: 5e8, Timeout: 3e10, Retries: 1 },
      },
    });
    host.engine.perform({ op: 'start', container });
    await seen.until('start', (event) => event.event === 'started');
    db = await host.engine.volumeFolder('db');
    await vi.waitFor(() => expect(lastRowIn(db)).toBeGreaterThan(0), 60_000);
  });

  afterAll(async () => {
    await host?.engine.close();
    await bed?.close();
    fs.rmSync(dir, { recursive: true, force: true });
  });

  it('takes both volumes in one freeze, of which Docker knows nothing (rules M3, M6)', async () => {
    await copySome(host, 8);
    expect(await pausesSeenByDocker()).toBe(0);
  });

  it('keeps a task healthy whose check fails during a freeze', async () => {
    const freeze = await host.engine.freezeWriters?.(volumes, 60_000);
    const health = async () => (await bed.daemon.docker.getContainer('app.1').inspect()).State.Health?.Status;
    await expect.poll(health).toBe('unhealthy');
    await freeze?.thaw();
    await freeze?.check();
    await expect.poll(health).toBe('healthy');
    expect(seen.events.filter((event) => JSON.stringify(event).includes('"unhealthy"'))).toEqual([]);
  });

  it('lets an exec wait for the thaw', async () => {
    async function exec(): Promise<number> {
      const session = await host.engine.exec('app.1', {
        command: ['true'],
        env: [],
        tty: false,
        input: false,
      });
      for await (const _ of session.output);
      return session.exitCode();
    }
    const freeze = await host.engine.freezeWriters?.(volumes, 60_000);
    const during = exec();
    await sleep(1_000);
    await freeze?.thaw();
    expect(await during).toBe(0);
  });

  it('thaws and keeps the former copy if the pause is too long (rule M5)', async () => {
    const former = await acquireMirrorCopy(host, 'db', 'standby');
    former?.release();
    const mirror = await openMirror(host, { ...options, pauseLimitMs: 0 });
    await expect(mirror.sync('frozen')).rejects.toThrow(PauseTooLong);
    await expectWriting();
    const whole = await acquireMirrorCopy(host, 'db', 'standby');
    expect(whole?.takenAtMs).toBe(former?.takenAtMs);
    whole?.release();
  });

  it.each([
    ['SIGKILL', 600_000],
    ['SIGSTOP', 5_000],
  ] as const)('thaws if the agent gets %s during the freeze (rule M6)', async (signal, limitMs) => {
    const file = findFreezerFile((await bed.daemon.docker.getContainer('app.1').inspect()).Id, 0)!;
    const program = join(import.meta.dirname, 'mirror-freezer.ts');
    const agent = spawn(process.execPath, [program, file, String(limitMs)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      await once(agent.stdout, 'data');
      expect(fs.readFileSync(file, 'utf8')).toMatch(/^(FROZEN|1)/);
      agent.kill(signal);
      await expectWriting();
    } finally {
      agent.kill('SIGKILL');
    }
  });

  it('pauses by Docker where the cgroups are out of reach', async () => {
    await copySome({ ...host, engine: { ...host.engine, freezeWriters: async () => null } }, 2);
    expect(await pausesSeenByDocker()).toBeGreaterThan(0);
  });

  it('refuses a volume that a container of somebody else writes', async () => {
    const HostConfig = { Binds: ['uploads:/uploads'] };
    const other = await bed.daemon.docker.createContainer({
      name: 'stranger',
      Image: TEST_IMAGE,
      Cmd: ['sleep', '1000'],
      HostConfig,
    });
    await other.start();
    const mirror = await openMirror(host, options);
    await expect(mirror.sync('frozen')).rejects.toThrow(/stranger.*uploads/);
    await other.remove({ force: true });
    await expectWriting();
  });

  it('becomes a Docker volume', async () => {
    await installMirror(host, 'db', 'standby', { as: 'taken' });
    const { Mountpoint } = await bed.daemon.docker.getVolume('taken').inspect();
    expect(lastRowIn(Mountpoint)).toBeGreaterThan(0);
  });
});

const unified = /^\S+ (\S+) cgroup2 /m.exec(fs.readFileSync('/proc/mounts', 'utf8'))?.[1];

it.skipIf(without || !unified)(
  'freezes a group of cgroup v2, whichever version Docker uses here',
  async () => {
    const group = fs.mkdtempSync(join(unified ?? '', 'shoal-test-'));
    const script = `echo $$ >${group}/cgroup.procs; while :; do echo; sleep 0.01; done`;
    const writer = spawn('sh', ['-c', script], { stdio: ['ignore', 'pipe', 'inherit'] });
    try {
      let lines = 0;
      await once(
        writer.stdout.on('data', () => lines++),
        'data',
      );
      const frozen = await freezeCgroups([join(group, 'cgroup.freeze')], 60_000);
      await sleep(100);
      const before = lines;
      await sleep(300);
      expect([lines, frozen.thaw()]).toEqual([before, true]);
      await expect.poll(() => lines).toBeGreaterThan(before);
    } finally {
      writer.kill('SIGKILL');
      await vi.waitFor(() => fs.rmdirSync(group), 60_000);
    }
  },
);
