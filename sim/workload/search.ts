/** Asks hosts for volumes before a command, as the agent's API does (rule D3). */

import type { Command } from '../../protocol/base/input.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { volumesToFind } from '../../protocol/model/volumes/search.ts';
import type { Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import { carries } from '../network/paths.ts';

export function withFindings(mesh: Mesh, host: Host, command: Command): Command {
  if (command.command !== 'deploy' && command.command !== 'scale') return command;
  const state = stateOf(host);
  const names = volumesToFind(state, command);
  if (names.length === 0) return command;
  const asked = mesh.hosts.filter(({ id }) => !['failed', 'left'].includes(hostState(state, id)));
  const answers = (other: Host): boolean =>
    other.agent !== null && other.engine.isUp && carries(mesh.net.paths, host.id, other.id);
  const holdersOf = (name: string): string[] =>
    asked.filter((other) => answers(other) && other.engine.volumes.has(name)).map(({ id }) => id);
  return {
    ...command,
    volumes: {
      found: Object.fromEntries(names.map((name) => [name, holdersOf(name)])),
      silent: asked.filter((other) => !answers(other)).map(({ id }) => id),
    },
  };
}
