/**
 * Folders of the host in both engines: created at the first use only, kept with their files, and named when
 * they are missing.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { EngineEvent, HostRequirement, VolumePlan } from '../../protocol/base/engine.ts';
import { KINDS, plan } from './beds.ts';
import { gone, isInventory, record } from './record.ts';

type Answer = Extract<EngineEvent, { event: 'started' | 'startFailed' }>;
const isAnswer = (event: EngineEvent): event is Answer =>
  event.event === 'started' || event.event === 'startFailed';

it.each(KINDS.filter(({ without }) => !without))('$kind engine', async ({ raise }) => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-folders-'));
  const Source = join(root, 'shop', 'data');
  const bed = await raise();
  const engine = bed.open();
  const seen = record(engine);
  await seen.until('inventory', isInventory);

  /** Returns why the start failed, or null. */
  const start = async (volumes: VolumePlan[], ReadOnly: boolean): Promise<string | null> => {
    const from = seen.mark();
    const Mounts = [{ Type: 'bind', Source, Target: '/data', ReadOnly }];
    const over = { volumes, options: { HostConfig: { Mounts, Tmpfs: { '/fast': 'size=1m,noexec' } } } };
    engine.perform({ op: 'start', container: plan('db.1', 'sleep 1000', over) });
    const answer = await seen.until('answer', isAnswer, { from });
    return answer.event === 'started' ? null : answer.reason;
  };

  try {
    const lacking = `this host has no ${Source}`;
    const requirements: HostRequirement[] = [
      `path:${root}`,
      `path:${Source}`,
      'platform:linux',
      'runtime:none-such',
    ];
    engine.perform({ op: 'look', requirements });
    const looked = await seen.until('looked', (event) => event.event === 'looked');
    expect(looked).toMatchObject({
      event: 'looked',
      requirements,
      missing: [`path:${Source}`, 'runtime:none-such'],
    });
    expect(await start([], true)).toBe(lacking);
    expect(await start([{ name: Source, mayCreate: false }], false)).toMatch(
      /^bind mount \S+ is missing: is its disk/,
    );
    expect(await engine.volumes([Source], false)).toEqual([]);
    expect(existsSync(Source)).toBe(false);
    expect(await start([{ name: Source, mayCreate: true }], false)).toBeNull();
    const from = seen.mark();
    engine.perform({ op: 'stop', name: 'db.1', claim: 'db.1|1', graceMs: 0 });
    await seen.until('end', gone('db.1'), { from });
    expect(await engine.volumes([Source, 'other'], true)).toEqual([
      { name: Source, bytes: null, isEmpty: true },
    ]);
    await engine.removeVolume(Source);
    expect(existsSync(Source)).toBe(true);
  } finally {
    await engine.close();
    await bed.close();
    rmSync(root, { recursive: true, force: true });
  }
});
