/** The last pause of each volume of this host, for `shoal volume ls`. It is not stored. */
import type { VolumePause } from '../../../protocol/base/contract/volume-info.ts';
import type { Engine } from '../../drivers/engine/engine.ts';

const pauses = new WeakMap<Engine, Map<string, VolumePause>>();

export const lastPauseOf = (engine: Engine, volume: string): VolumePause | undefined =>
  pauses.get(engine)?.get(volume);

export function recordLastPause(engine: Engine, volume: string, pause: VolumePause | undefined): void {
  const known = pauses.getOrInsertComputed(engine, () => new Map());
  if (pause) known.set(volume, pause);
  else known.delete(volume);
}
