/** Tells which volumes the records know, and which of them have no single home. */

import type { State } from '../../base/state.ts';
import { rowIds } from '../../rows/records/table.ts';
import { volumeNameOfRowId } from '../../rows/records/volume.ts';
import { isGlobal } from '../services/read.ts';
import { multiHostSourcesOf, servicesUsingVolume } from './of-slot.ts';

/**
 * True if the volume has no single home: a global service has one on each host, and a volume that several
 * hosts may write is the same on all.
 */
export const isOnEachHost = (state: State, name: string): boolean =>
  servicesUsingVolume(state, name).some(
    ({ spec }) => isGlobal(spec) || multiHostSourcesOf(spec).includes(name),
  );

export const knownVolumeNames = ({ table }: State): string[] =>
  [...new Set([...rowIds(table, 'volume'), ...rowIds(table, 'copy')])].map(volumeNameOfRowId).sort();
