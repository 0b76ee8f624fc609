/** Heartbeats carry the state of a disk only to nearby hosts. So in a larger mesh a host records a disk that is nearly full (rule R11). */
import type { Disk, Load } from '../load.ts';
import type { State } from '../state.ts';
import { knownHosts } from './view.ts';

const NEARLY_FULL_MILLE = 900;

export const fullDiskIn = (load: Load | undefined): Disk | undefined =>
  load?.disk && (load.disk.isFull || load.disk.usedMille >= NEARLY_FULL_MILLE) ? load.disk : undefined;

export const recordsDisks = (state: State): boolean =>
  knownHosts(state).length > state.config.tunables.observers + 1;

export const diskToRecord = (state: State): Disk | undefined =>
  recordsDisks(state) ? fullDiskIn(state.membership.load) : undefined;
