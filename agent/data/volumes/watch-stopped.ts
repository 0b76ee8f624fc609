/**
 * Looks whether this host has the volumes that no running task would miss, and tells the core (rules C50,
 * U16).
 */
import { stoppedServiceVolumes } from '../../../protocol/auction/slots/stopped-data.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { volumesFromBeforeRejoin } from '../../../protocol/model/volumes/advice.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { Loop } from '../../loop/loop.ts';

type Volumes = Pick<Engine, 'volumes'>;
type Core = Pick<Loop, 'read' | 'post'>;

export async function reportMissingVolumes(engine: Volumes, loop: Core): Promise<void> {
  const wanted = loop.read((state) => [...stoppedServiceVolumes(state), ...volumesFromBeforeRejoin(state)]);
  const found = wanted.length === 0 ? [] : await engine.volumes(wanted, false);
  const names = wanted.filter((name) => !found.some((one) => one.name === name)).sort();
  const known = loop.read(({ local }) => local.missingVolumes);
  if (!sameValue(names, known)) loop.post({ kind: 'missing', names });
}

/** Returns the function that ends the watch. */
export function watchForMissingVolumes(engine: Volumes, loop: Core): () => void {
  // An engine that does not answer is a problem of its own.
  return everySeconds(15, () => void reportMissingVolumes(engine, loop).catch(() => undefined));
}
