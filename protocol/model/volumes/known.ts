/** Tells which volumes the records know, and which of them have no single home. */

import type { State } from '../../base/state.ts';
import { idsOf } from '../../rows/records/table.ts';
import { volumeOfId } from '../../rows/records/volume.ts';
import { isGlobal } from '../services/read.ts';
import { freeSourcesOf, usersOf } from './of-slot.ts';

/**
 * True if the volume has no single home: a global service has one on each host, and a volume that several
 * hosts may write is the same on all.
 */
export const isOnEachHost = (state: State, name: string): boolean =>
  usersOf(state, name).some(({ spec }) => isGlobal(spec) || freeSourcesOf(spec).includes(name));

export const namesOfVolumes = ({ table }: State): string[] =>
  [...new Set([...idsOf(table, 'volume'), ...idsOf(table, 'copy')])].map(volumeOfId).sort();
