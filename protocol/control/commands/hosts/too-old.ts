/** Refuses changes to services while a member is too old to obey them (rule K6). */

import type { Failure } from '../../../base/contract/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { refuseWhileTooOld } from '../../../membership/verdict/level.ts';
import { findService, isFailure } from '../../../model/services/find.ts';
import { isOneOff } from '../../../model/services/parts.ts';

const CHANGES: ReadonlySet<Command['command']> = new Set([
  'deploy',
  'update',
  'scale',
  'rollback',
  'finishDeploy',
  'rollbackStack',
  'stop',
  'start',
  'removeServices',
  'removeStack',
  'expose',
  'unexpose',
  'editFile',
]);

export function refuseIfHostTooOld(state: State, command: Command): Failure | null {
  if (!changesServices(command) || endsRun(state, command)) return null;
  return refuseWhileTooOld(state, 'services cannot be changed');
}

/**
 * A new value of a config or secret replaces the containers that use it. No container uses the other files,
 * such as logins.
 */
function changesServices(command: Command): boolean {
  if (command.command === 'setFile') return ['config', 'secret'].includes(command.file.kind);
  return CHANGES.has(command.command);
}

/** A `shoal run` that has begun may remove its service. */
function endsRun(state: State, command: Command): boolean {
  if (command.command !== 'removeServices') return false;
  const services = command.services.map((name) => findService(state, name));
  return services.every((service) => !isFailure(service) && isOneOff(service));
}
