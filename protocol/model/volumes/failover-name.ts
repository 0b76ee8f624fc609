/** Finds the argument of `shoal failover` and `shoal recover` that selects a volume. */
import { STANDBY_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { Service } from '../services/read.ts';
import { servicesUsingVolume } from './of-slot.ts';

/** Returns the service's stack, or its own name if it has no stack. */
export const failoverArgOfService = ({ stack, name }: Service): string => stack ?? name;

/**
 * Returns the stack that asks for the volume's standbys, or else one that mounts it. For a volume without a
 * service it returns the volume's name.
 */
export function failoverArgOfVolume(state: State, volume: string): string {
  const users = servicesUsingVolume(state, volume);
  const asking = users.filter(({ spec }) => spec.Labels?.[STANDBY_LABEL] !== undefined);
  const names = (asking.length > 0 ? asking : users).map(failoverArgOfService).sort();
  return names.find((name) => volume.startsWith(`${name}_`)) ?? names[0] ?? volume;
}

export const failoverCommand = (state: State, volume: string): string =>
  shoalCommand('failover', failoverArgOfVolume(state, volume));

export const recoverCommand = (state: State, volume: string): string =>
  shoalCommand('recover', failoverArgOfVolume(state, volume));
