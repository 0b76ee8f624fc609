/**
 * Copies of a Docker volume under writes: consistent, and its container goes on whatever happens to the copy.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readVolume } from '../../agent/data/tar/read.ts';
import { writeVolume } from '../../agent/data/tar/write.ts';
import { withVolumeArrivals } from '../../agent/data/volumes/arrivals.ts';
import { type Engine, type ExecSession, openEngine } from '../../agent/drivers/engine/engine.ts';
import { type Bed, dockerBed, HOST, MESH, plan, QUICK } from './beds.ts';
import { type TestDockerd, whyNoDockerd } from './dockerd.ts';
import { isInventory, type Recorder, record } from './record.ts';

const without = whyNoDockerd();
const WRITER = 'trap "exit 0" TERM; while :; do echo row >> /data/rows; done';

describe.skipIf(without)(`a Docker volume that is copied${without ? `: ${without}` : ''}`, () => {
  let bed: Bed & { daemon: TestDockerd };
  let engine: Engine;
  let seen: Recorder;
  const dir = mkdtempSync(join(tmpdir(), 'shoal-paused-'));

  const open = async (): Promise<void> => {
    const options = { timing: QUICK, pausedFile: join(dir, 'paused.json') };
    engine = openEngine(bed.daemon.url, { mesh: () => MESH, host: HOST }, options);
    seen = record(engine);
    await seen.until('inventory', isInventory);
  };

  const start = async (): Promise<void> => {
    const options = {
      HostConfig: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
      // No check is due during the tests, so only a pause changes the health that Docker reports.
      Healthcheck: { Test: ['CMD', 'true'], Interval: 3.6e12, Retries: 1 },
    };
    const from = seen.mark();
    const container = plan('db.1', WRITER, { volumes: [{ name: 'data', mayCreate: true }], options });
    engine.perform({ op: 'start', container });
    await seen.until('start', (event) => event.event === 'started', { from });
  };

  const state = async () => (await bed.daemon.docker.getContainer('db.1').inspect()).State;

  const piecesOf = async ({ output }: ExecSession): Promise<Uint8Array[]> => {
    const pieces: Uint8Array[] = [];
    for await (const { bytes } of output) pieces.push(bytes);
    return pieces;
  };

  const isPaused = async (wanted: boolean): Promise<void> =>
    expect.poll(async () => (await state()).Paused).toBe(wanted);

  beforeAll(async () => {
    bed = await dockerBed();
    await open();
    await start();
  });

  afterAll(async () => {
    await engine?.close();
    await bed?.close();
    rmSync(dir, { recursive: true, force: true });
  });

  it('is created on a host that does not have it yet', async () => {
    const folder = await engine.volumeFolder('arriving');
    expect(folder).toBe((await bed.daemon.docker.getVolume('arriving').inspect()).Mountpoint);
  });

  it('pauses its container until the copy ends', async () => {
    const pieces = await piecesOf(await readVolume(engine, 'data'));
    expect(Buffer.concat(pieces).subarray(-512).toString()).toMatch(/^shoal volume 1\nbytes \d+\nsha256 /);
    await isPaused(false);
    // Docker itself calls the container unhealthy, which would end its task.
    expect((await state()).Health?.Status).toBe('unhealthy');
    const from = seen.mark();
    engine.perform({ op: 'inventory' });
    await seen.until('inventory', isInventory, { from });
    expect(seen.events.filter((event) => JSON.stringify(event).includes('"unhealthy"'))).toEqual([]);
  });

  it.each([
    ['its caller is gone', 600_000],
    ['nobody reads it', 300],
  ])('lets its container go on when %s', async (_why, timeoutMs) => {
    // More than the pipes hold, so that the copy cannot end unread.
    await expect.poll(async () => (await engine.volumes(['data'], true))[0]?.bytes).toBeGreaterThan(1e6);
    const session = await readVolume(engine, 'data', { timeoutMs });
    const output = session.output[Symbol.asyncIterator]();
    await output.next();
    if (timeoutMs > 1_000) {
      expect((await state()).Paused).toBe(true);
      session.close();
      await output.return?.();
    }
    await isPaused(false);
    const readOn = async (): Promise<void> => {
      while (!(await output.next()).done);
    };
    if (timeoutMs < 1_000) await expect(readOn()).rejects.toThrow(/the client did not read any data/);
  });

  it('lets a container go on that a killed agent had paused', async () => {
    await engine.freezeVolume('data');
    expect((await state()).Paused).toBe(true);
    const killed = engine;
    await open();
    await isPaused(false);
    await killed.close();
  });

  it('gets its saved files back whole, and the container ends without writing into them', async () => {
    const saved = await piecesOf(await readVolume(engine, 'data'));
    const writer = withVolumeArrivals(engine, join(dir, 'arrivals.json'), async () => undefined);
    const session = await writeVolume(writer, 'data', true);
    for (const piece of saved) await session.write(piece);
    session.endInput();
    expect(await piecesOf(session)).toEqual([]);
    expect(await session.exitCode()).toBe(0);
    expect(await state()).toMatchObject({ Running: false, ExitCode: 0 });
    await expect.poll(() => JSON.stringify(seen.events)).toContain('"isHalted":true');
    // tar exits before it has read the trailer, which would break a pipe.
    const archive = join(dir, 'saved.tar');
    writeFileSync(archive, Buffer.concat(saved));
    const rows = execFileSync('tar', ['-xOf', archive, './rows'], { maxBuffer: 2 ** 30 });
    expect(readFileSync(join(await engine.volumeFolder('data'), 'rows')).equals(rows)).toBe(true);
    await expect(writeVolume(writer, 'data', false)).rejects.toThrow(
      /another volume data.*shoal volume backup data/,
    );
  });
});
