/** Looks whether this host still has the volumes of stopped services, and tells the core (rule C50). */
import { stoppedDataHere } from '../../../protocol/auction/slots/stopped-data.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { Loop } from '../../loop/loop.ts';

/** Returns the function that ends the watch. */
export function watchStopped(engine: Pick<Engine, 'volumes'>, loop: Pick<Loop, 'read' | 'post'>): () => void {
  async function look(): Promise<void> {
    const wanted = loop.read(stoppedDataHere);
    const found = wanted.length === 0 ? [] : await engine.volumes(wanted, false);
    const names = wanted.filter((name) => !found.some((one) => one.name === name)).sort();
    if (
      !sameValue(
        names,
        loop.read(({ local }) => local.missingVolumes),
      )
    )
      loop.post({ kind: 'missing', names });
  }
  // An engine that does not answer is a problem of its own.
  return everySeconds(15, () => void look().catch(() => undefined));
}
