/** Tells which stack the configs and secrets of a deploy belong to. */

import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { DeployCommand } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { isOneOff } from '../../model/services/parts.ts';
import { specsChangedBy } from '../../model/volumes/search.ts';

/**
 * The deploy of a one-off command names no stack, since it is not part of a stack's history. Its files are
 * still removed with the stack of its label.
 */
export function stackOwningFiles(state: State, command: DeployCommand): string | null {
  if (command.stack !== null || command.services.length !== 1) return command.stack;
  const [spec] = specsChangedBy(state, command);
  return spec && isOneOff({ spec }) ? (spec.Labels?.[STACK_LABEL] ?? null) : null;
}
