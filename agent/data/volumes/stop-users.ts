/** Stops the containers of a volume whose files are about to be replaced. */
import { retry } from '../../base/waiting.ts';
import { VolumeAlreadyFrozen } from '../../drivers/engine/contract.ts';
import type { Engine } from '../../drivers/engine/engine.ts';

const PACE = { everyMs: 100, forMs: 30_000, when: (error: unknown) => error instanceof VolumeAlreadyFrozen };

/**
 * Retries while the volume is frozen: restoring one volume begins a standby sync, which also pauses the
 * volume that is restored next. The engine waits for such a pause only if it has frozen the cgroups itself.
 */
export const stopVolumeUsers = (engine: Pick<Engine, 'freezeVolume'>, volume: string) =>
  retry(() => engine.freezeVolume(volume, 'stop'), PACE);
