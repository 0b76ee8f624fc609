/** An operator who means to change mounts or protections, and says yes to just those questions. */

import type { Finding, FindingKind } from '../../protocol/base/contract/findings.ts';
import type { Command } from '../../protocol/base/input.ts';
import { copyState } from '../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../protocol/control/commands/execute.ts';
import { isFailure } from '../../protocol/model/services/find.ts';
import type { Host } from '../machine/host.ts';
import { stateOf } from '../mesh/mesh.ts';

const MEANT: FindingKind[] = ['lost-mount', 'swapped-volume', 'ended-protection'];

export function withConsent(host: Host, command: Command, isMeant = (_: Finding) => true): Command {
  if ((command.command !== 'deploy' && command.command !== 'rollback') || command.confirm) return command;
  const tried = executeCommand(copyState(stateOf(host)), command);
  const asked = (isFailure(tried) && tried.findings) || [];
  const meant = asked.filter((one) => MEANT.includes(one.kind) && isMeant(one));
  return meant.length > 0 ? { ...command, confirm: meant.map(({ id }) => id).join(',') } : command;
}
