/**
 * Volumes of both engines: created once, kept with their content, and never replaced by an empty one
 * (rule D2).
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Engine, VolumeInUse } from '../../agent/drivers/engine/engine.ts';
import type { EngineEvent } from '../../protocol/base/engine.ts';
import { HOST_ID_LABEL, MESH_ID_LABEL } from '../../protocol/base/formats/labels.ts';
import { type Bed, dockerBed, HOST, KINDS, MESH, plan } from './beds.ts';
import { whyNoDockerd } from './dockerd.ts';
import { gone, isInventory, type Recorder, record } from './record.ts';

type Answer = Extract<EngineEvent, { event: 'started' | 'startFailed' }>;
const isAnswer = (event: EngineEvent): event is Answer =>
  event.event === 'started' || event.event === 'startFailed';

const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];

interface Used<B extends Bed> {
  bed: B;
  engine: Engine;
  seen: Recorder;
}

/** Raises an engine for the tests of a group, which find it in the returned object. */
function useBed<B extends Bed>(raise: () => Promise<B>): Used<B> {
  const used = {} as Used<B>;
  beforeAll(async () => {
    used.bed = await raise();
    used.engine = used.bed.open();
    used.seen = record(used.engine);
    await used.seen.until('inventory', isInventory);
  });
  afterAll(async () => {
    await used.engine?.close();
    await used.bed?.close();
  });
  return used;
}

/** Starts a container with the volume `data`, and returns why it failed, or null. */
async function start(
  engine: Engine,
  seen: Recorder,
  mayCreate: boolean,
  script = 'sleep 1000',
): Promise<string | null> {
  const over = { volumes: [{ name: 'data', mayCreate }], options: { HostConfig: { Mounts } } };
  const from = seen.mark();
  engine.perform({ op: 'start', container: plan('db.1', script, over) });
  const answer = await seen.until('answer', isAnswer, { from });
  return answer.event === 'started' ? null : answer.reason;
}

async function stop(engine: Engine, seen: Recorder): Promise<void> {
  const from = seen.mark();
  engine.perform({ op: 'stop', name: 'db.1', claim: 'db.1|1', graceMs: 0 });
  await seen.until('end', gone('db.1'), { from });
}

describe.each(KINDS.filter(({ without }) => !without))('$kind engine', ({ raise }) => {
  const used = useBed<Bed>(raise);

  it('creates a missing volume only if it never had one, and deletes none that a container has', async () => {
    const { engine, seen } = used;
    expect(await start(engine, seen, false)).toMatch(/volume data is missing: is its disk mounted/);
    expect(await engine.volumes(['data'], false)).toEqual([]);
    expect(await start(engine, seen, true)).toBeNull();
    await expect(engine.removeVolume('data')).rejects.toThrow(VolumeInUse);
    expect(await engine.volumes(['other', 'data'], false)).toEqual([
      { name: 'data', bytes: null, isEmpty: true },
    ]);
    await stop(engine, seen);
    expect(await engine.volumes(['data'], false)).toHaveLength(1);
    await engine.removeVolume('data');
    await engine.removeVolume('data');
    expect(await engine.volumes(['data'], false)).toEqual([]);
  });
});

const without = whyNoDockerd();

describe.skipIf(without)(`a Docker volume${without ? `: ${without}` : ''}`, () => {
  const used = useBed(dockerBed);

  it('keeps its content, names its owner, and is measured', async () => {
    const { bed, engine, seen } = used;
    expect(await start(engine, seen, true, 'echo kept > /data/row; sleep 1000')).toBeNull();
    const { Labels } = await bed.daemon.docker.getVolume('data').inspect();
    expect(Labels).toEqual({ [MESH_ID_LABEL]: MESH, [HOST_ID_LABEL]: HOST });
    // The stop has no grace, so it could kill the shell before that has written.
    const row = `${await engine.volumeFolder('data')}/row`;
    await expect.poll(() => readFileSync(row, 'utf8')).toBe('kept\n');
    await stop(engine, seen);
    // `mayCreate` stays true for a volume that Docker Compose made.
    expect(await start(engine, seen, true, 'cat /data/row; sleep 1000')).toBeNull();
    const lines = engine.logs('db.1', { follow: true, signal: new AbortController().signal });
    for await (const { line } of lines) {
      expect(line).toBe('kept');
      break;
    }
    const [measured] = await engine.volumes(['data'], true);
    expect(measured?.bytes).toBeGreaterThan(0);
    const aside = 'data-aside-20260301-140500';
    writeFileSync(`${await engine.volumeFolder(aside)}/rows`, Buffer.alloc(100_000, 1));
    expect((await engine.volumes([aside], true))[0]?.bytes).toBeGreaterThanOrEqual(100_000);
  });
});
