/**
 * A real Docker engine makes a volume with its driver, options and labels, and mounts the wanted part of it,
 * or none.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { EngineEvent, VolumePlan } from '../../protocol/base/engine.ts';
import { mountsOption } from '../../protocol/model/services/options/mounts.ts';
import { dockerBed, plan } from './beds.ts';
import { eventually, whyNoDockerd } from './dockerd.ts';
import { isInventory, record } from './record.ts';

type Answer = Extract<EngineEvent, { event: 'started' | 'startFailed' }>;
const isAnswer = (event: EngineEvent): event is Answer =>
  event.event === 'started' || event.event === 'startFailed';

const without = whyNoDockerd();

it.skipIf(without)(`a volume that is made of a folder${without ? `: ${without}` : ''}`, async () => {
  const device = mkdtempSync(join(tmpdir(), 'shoal-device-'));
  mkdirSync(join(device, 'part'));
  writeFileSync(join(device, 'part', 'row'), 'kept');
  const bed = await dockerBed();
  const engine = bed.open();
  const seen = record(engine);
  try {
    await seen.until('inventory', isInventory);
    const options = { type: 'none', o: 'bind', device };
    const volumes: VolumePlan[] = [
      { name: 'data', mayCreate: true, labels: { team: 'shop' }, made: { driver: 'local', options } },
    ];
    /** Returns why the start failed, or null. */
    const start = async (name: string, script: string, Subpath?: string): Promise<string | null> => {
      const VolumeOptions = { Subpath, DriverConfig: { Name: 'local', Options: options } };
      const given = [{ Type: 'volume' as const, Source: 'data', Target: '/data', VolumeOptions }];
      const over = { volumes, options: mountsOption.toDocker(given) };
      const from = seen.mark();
      engine.perform({ op: 'start', container: plan(name, `${script}; sleep 1000`, over) });
      const answer = await seen.until('answer', isAnswer, { from });
      return answer.event === 'started' ? null : answer.reason;
    };
    const expectContent = (path: string): Promise<void> =>
      eventually(path, 60_000, () => existsSync(join(device, path)));

    expect(await start('db.1', 'cp /data/part/row /data/copy')).toBeNull();
    await expectContent('copy');
    const made = await bed.daemon.docker.getVolume('data').inspect();
    expect(made).toMatchObject({ Driver: 'local', Options: options, Labels: { team: 'shop' } });

    const { ApiVersion } = await bed.daemon.docker.version();
    const knowsParts = Number(ApiVersion.split('.')[1]) >= 45;
    const refusal = knowsParts ? null : 'a subpath of a volume needs Docker 26 or newer';
    expect(await start('db.2', 'cp /data/row /data/copy', 'part')).toBe(refusal);
    if (knowsParts) await expectContent('part/copy');

    for (const name of ['db.1', 'db.2'])
      await bed.daemon.docker
        .getContainer(name)
        .remove({ force: true })
        .catch(() => undefined);
    await engine.removeVolume('data');
    expect(await engine.volumes(['data'], false)).toEqual([]);
    await expectContent('part/row');

    options.device = join(device, 'none');
    expect(await start('db.3', 'true')).toBe(`this host has no ${options.device}`);
  } finally {
    await engine.close();
    await bed.close();
    rmSync(device, { recursive: true, force: true });
  }
});
