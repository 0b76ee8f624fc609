/** Finds the name by which `shoal failover` means a volume. */
import { STANDBY_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { shellWord } from '../../base/text/shell-word.ts';
import type { Service } from '../services/read.ts';
import { usersOf } from './of-slot.ts';

/** A service without a stack stands for itself. */
export const failoverNameOfService = ({ stack, name }: Service): string => stack ?? name;

/** Returns the stack that asks for the volume's standbys, or else one that mounts it. A volume without a service stands for itself. */
export function failoverNameOf(state: State, volume: string): string {
  const users = usersOf(state, volume);
  const asking = users.filter(({ spec }) => spec.Labels?.[STANDBY_LABEL] !== undefined);
  const names = (asking.length > 0 ? asking : users).map(failoverNameOfService).sort();
  return names.find((name) => volume.startsWith(`${name}_`)) ?? names[0] ?? volume;
}

export const failoverCommand = (state: State, volume: string): string =>
  `shoal failover ${shellWord(failoverNameOf(state, volume))}`;
