/**
 * Finds the agents for `shoal console`: those that the user names, and the remembered hosts of the same mesh.
 */

import type { Caller, User } from '../../../protocol/base/contract/rights.ts';
import { CommandError, messageOf } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { otherOperatorsAdvice } from '../../connection/contexts/operators.ts';
import { readContexts, type SavedContext } from '../../connection/contexts/store.ts';
import { type Agent, agentAt, probe } from './agents.ts';

/** A context may have a hundred hosts, and each check is a login. */
const MAX_CHECKED = 4;

/** The values of all flags -H and --socket. */
export interface AgentFlags {
  addresses: string[];
  sockets: string[];
}

export interface Choice {
  /** the first one has answered */
  agents: Agent[];
  mesh: string;
  host: string;
  /** the number of hosts in the mesh */
  members: number;
  user: User | undefined;
}

function rememberedMeshes({ io, tell }: Context): SavedContext[] {
  try {
    return readContexts(io.env).contexts;
  } catch (error) {
    tell(`warning: ${messageOf(error)}`);
    return [];
  }
}

/** Throws CommandError, with the reason of each agent, if none can serve the console. */
export async function chooseAgents(
  context: Context,
  named: AgentFlags,
  caller: Caller,
  stop: AbortSignal,
): Promise<Choice> {
  const { remote, socket, io } = context;
  const remembered = rememberedMeshes(context);
  const sockets = remote === null ? [...new Set([...named.sockets, socket])] : [];
  const addresses = remote === null ? [] : [...named.addresses, remote];
  const known = remembered.find(({ hosts }) => hosts.includes(addresses[0] ?? ''));
  const agentsWith = (more: string[] = []): Agent[] => [
    ...sockets.map((path) => agentAt('socket', path, caller, io.env)),
    ...[...new Set([...addresses, ...more])].map((address) => agentAt('ssh', address, caller, io.env)),
  ];
  const faults: string[] = [];
  for (const agent of agentsWith(known?.hosts)) {
    // The machine of a context may have been given to another mesh since.
    const wanted = named.addresses.includes(agent.name) ? null : (known?.mesh ?? null);
    const found = await probe(agent, wanted, stop).catch((error) => void faults.push(messageOf(error)));
    if (!found) continue;
    const { mesh, line, user } = found;
    const others = agentsWith(remembered.find((one) => one.mesh === mesh)?.hosts);
    const agents = [agent, ...others.filter(({ name }) => name !== agent.name)];
    const members = line.snapshot?.hosts.filter(({ state }) => state !== 'left').length ?? 1;
    return { agents, mesh, host: line.freshness.host, members, user };
  }
  if (known) faults.push(otherOperatorsAdvice(known));
  throw new CommandError({ code: 'UNREACHABLE', message: faults.join('; ') });
}

/** Tries the other agents now, so that the user does not learn during a failure that none of them works. */
export async function checkOthers(
  { agents, mesh, host, members }: Choice,
  stop: AbortSignal,
): Promise<string[]> {
  const others = agents.slice(1);
  const checks = await Promise.allSettled(others.slice(0, MAX_CHECKED).map((one) => probe(one, mesh, stop)));
  const warnings = checks.flatMap((check) =>
    'reason' in check ? `warning: ${messageOf(check.reason)}` : [],
  );
  const hosts = checks.flatMap((check) => ('value' in check ? check.value.line.freshness.host : []));
  const ready = [...new Set(hosts)].filter((other) => other !== host);
  const rest =
    others.length > MAX_CHECKED ? ` (${others.length - MAX_CHECKED} more hosts were not checked)` : '';
  if (ready.length > 0)
    return [...warnings, `If ${host} fails, the console switches to ${ready.join(' or ')}${rest}.`];
  const advice =
    members > 1 ? ': specify several, as in `shoal console -H ssh://USER@HOST1 -H ssh://USER@HOST2`' : '';
  return [...warnings, `note: the console has no other host to switch to if ${host} fails${rest}${advice}`];
}
