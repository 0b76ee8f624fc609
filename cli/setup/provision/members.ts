/** Finds the mesh that a command means, and connects by ssh to each of its hosts. */

import { existsSync } from 'node:fs';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import { didYouMean } from '../../../protocol/base/text/nearest.ts';
import { badRequest, CommandError } from '../../base/failure.ts';
import { DEFAULT_SOCKET } from '../../connection/client/no-agent.ts';
import type { Context } from '../../connection/context.ts';
import { readContexts } from '../../connection/contexts/store.ts';
import type { SshAddress } from '../../connection/ssh/address.ts';
import { type Facts, readFacts } from './facts.ts';
import { addressesOf } from './flags.ts';
import { type Job, readTarget, urlOf } from './job.ts';
import { openShell, type Shell } from './shell.ts';

export interface Mesh {
  id: string;
  /** all hosts that have not left */
  hosts: HostInfo[];
}

export interface ConnectedHost {
  shell: Shell;
  facts: Facts;
}

export interface Member extends ConnectedHost {
  host: HostInfo;
}

/** True if a flag, a variable or a context names an agent, or this machine has one, even a stopped one. */
export const isMeshNamed = ({ remote, socket }: Context): boolean =>
  remote !== null || socket !== DEFAULT_SOCKET || existsSync(socket) || existsSync('/opt/shoal/current');

export async function readMesh(context: Context): Promise<Mesh> {
  const { mesh, host } = (await context.call('GET /ping', {})).data;
  if (mesh === null) throw badRequest(`the agent of ${host} is not in a mesh: run \`shoal init\` there`);
  const { data } = await context.call('GET /hosts', {});
  return { id: mesh, hosts: data.filter(({ state }) => state !== 'left') };
}

export const connectToHost = async (job: Job, address: SshAddress | null): Promise<ConnectedHost> => {
  const shell = await openShell(job, address);
  shell.doing('examining the host');
  return { shell, facts: await readFacts(shell) };
};

/**
 * Returns a function that logs in to a member. Remembered addresses come first, then the member's address in
 * the mesh with `user`. The agent that answers there must be that member.
 */
export function memberFinder(
  job: Job,
  mesh: Mesh,
  user?: string,
): (host: HostInfo) => Promise<ConnectedHost> {
  const { remote, io } = job.context;
  const remembered = readContexts(io.env).contexts.find((one) => one.mesh === mesh.id)?.hosts ?? [];
  const known = [...(remote === null ? [] : [remote]), ...remembered].map(readTarget);
  const login = user ?? known[0]?.user ?? io.env.SUDO_USER ?? null;
  const tried = new Map<string, Promise<ConnectedHost | CommandError>>();
  const tryOnce = (address: SshAddress | null): Promise<ConnectedHost | CommandError> => {
    const key = address ? urlOf(address) : '';
    const attempt =
      tried.get(key) ??
      connectToHost(job, address).catch((error) =>
        error instanceof CommandError ? error : Promise.reject(error),
      );
    tried.set(key, attempt);
    return attempt;
  };
  return async (host) => {
    const likely: SshAddress[] = [];
    for (const address of known)
      if ((await addressesOf(address, io.env)).includes(host.address)) likely.push(address);
    const guess = readTarget(`${login === null ? '' : `${login}@`}${host.address}`);
    const candidates = host.self && remote === null ? [null] : [...likely, ...known, guess];
    for (const address of candidates) {
      const reached = await tryOnce(address);
      if (!(reached instanceof CommandError) && reached.facts.agent?.id === host.id) return reached;
    }
    const first = await tryOnce(candidates[0] === null ? null : (likely[0] ?? guess));
    throw badRequest(
      first instanceof CommandError
        ? `${host.name} cannot be reached: ${first.message}`
        : `no agent of ${host.name} answers at ${first.shell.name}`,
    );
  };
}

/**
 * Logs in to the hosts that the command names, by their name in the mesh or as USER@HOST. No name stands for
 * all hosts.
 */
export async function connectToMembers(
  job: Job,
  mesh: Mesh,
  names: string[],
  user?: string,
): Promise<Member[]> {
  const find = memberFinder(job, mesh, user);
  const members = new Map<string, Member>();
  for (const name of names.length > 0 ? names : mesh.hosts.map(({ id }) => id)) {
    const direct = name.includes('@') ? await connectToHost(job, readTarget(name)) : null;
    const host = mesh.hosts.find((one) => [one.id, one.name].includes(direct?.facts.agent?.id ?? name));
    const known = mesh.hosts.map((one) => one.name);
    if (!host)
      throw badRequest(
        direct
          ? `no agent of this mesh answers at ${name}`
          : `there is no host ${name}${didYouMean(name, known)}`,
      );
    if (!direct && host.state !== 'alive')
      throw badRequest(
        `${host.name} is not alive (its state is ${host.state}): bring it back, remove it, or specify the other hosts`,
      );
    const reached =
      direct ??
      (await find(host).catch((error) => {
        if (!(error instanceof CommandError)) throw error;
        throw badRequest(`${error.message}; add --user, or specify the host as USER@HOST`);
      }));
    members.set(host.id, { ...reached, host });
  }
  return [...members.values()];
}
