/** The steps of `shoal host add` in a mesh with sites. */

import { connect } from 'node:net';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import { HOST_SITE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { SITES_NEED_ENCRYPTION_TEXT } from '../../../protocol/base/words/encryption.ts';
import { badRequest, CommandError } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import type { AddOptions } from './addition.ts';
import { dataOf, type Facts, runWithAgent } from './facts.ts';
import { flagValue } from './flags.ts';
import type { Job } from './job.ts';
import { type ConnectedHost, type Mesh, memberFinder } from './members.ts';
import { installMissing, missingPackages } from './needs.ts';
import { reasonOf } from './shell.ts';

const DEFAULT_PORT = 7946;
const CONNECT_MS = 3_000;

export const hasSites = (hosts: readonly HostInfo[]): boolean =>
  hosts.some(({ labels }) => labels[HOST_SITE_LABEL]);

export const agentPort = ({ flags }: Facts): number =>
  Number(/:(\d+)$/.exec(flagValue('--listen', flags) ?? '')?.[1] ?? DEFAULT_PORT);

/**
 * Turns encryption on explicitly. Unlike setting a site label, this waits for agents to find a WireGuard that
 * was just installed.
 */
async function turnEncryptionOn(context: Context): Promise<void> {
  if ((await context.call('GET /networks/encryption', {})).data.isOn) return;
  context.tell(`turning encryption on, since ${SITES_NEED_ENCRYPTION_TEXT}`);
  await context.call('POST /networks/encryption', { body: { isOn: true } });
}

/**
 * Gives the members WireGuard, if the new host's `join` turns encryption on or is the first to need it. That
 * `join` names those that still lack it.
 */
export async function prepareMembers(
  job: Job,
  mesh: Mesh,
  { installPackages, role, site }: Pick<AddOptions, 'installPackages' | 'role' | 'site'>,
): Promise<void> {
  const { context } = job;
  const { isOn, hosts } = (await context.call('GET /networks/encryption', {})).data;
  if (isOn ? hosts.some(({ wireGuard }) => wireGuard !== null) : !site) return;
  const why = isOn ? "the mesh's network is encrypted" : SITES_NEED_ENCRYPTION_TEXT;
  const unable = hosts.filter(({ wireGuard }) => wireGuard === null).map(({ host }) => host);
  const find = memberFinder(job, mesh);
  for (const member of mesh.hosts.filter(({ name, state }) => state === 'alive' && unable.includes(name))) {
    const reached = await find(member).catch((error) =>
      error instanceof CommandError ? null : Promise.reject(error),
    );
    const lack = reached && missingPackages(reached.facts, reached.facts.flags, { encrypts: true });
    if (lack)
      await installMissing(
        context,
        reached.shell,
        { ...lack, what: `${lack.what} (${why})` },
        installPackages,
      );
  }
  // A worker cannot change the setting.
  if (role === 'worker') await turnEncryptionOn(context);
}

/**
 * Gives a member another site. `mesh` is null if only the host itself knows its mesh. Returns false if it is
 * at that site already.
 */
export async function moveToSite(
  { context, shell, facts }: ConnectedHost & { context: Context },
  mesh: Mesh | null,
  site: string,
): Promise<boolean> {
  const host = facts.agent?.id ?? '';
  const all = mesh?.hosts ?? dataOf<HostInfo[]>((await runWithAgent(shell, 'shoal hosts --json')).out);
  if (all?.find(({ id }) => id === host)?.labels[HOST_SITE_LABEL] === site) return false;
  if (!mesh) {
    const ran = await runWithAgent(shell, shoalCommand('host', 'label', host, `${HOST_SITE_LABEL}=${site}`));
    if (ran.code !== 0) throw badRequest(`${shell.name}: ${reasonOf(ran)}`);
    return true;
  }
  await turnEncryptionOn(context);
  const body = { set: { [HOST_SITE_LABEL]: site } };
  const { data } = await context.call('POST /hosts/:host/labels', { params: { host }, body });
  for (const note of data.notes ?? []) context.tell(`note: ${oneLine(note)}`);
  return true;
}

/**
 * True if the agent's port is reachable at this address, as behind a cloud's NAT but not behind a home router
 * that forwards only ssh. The first host has no member to call it back, so this machine does.
 */
export function isForwarded(address: string, facts: Facts): Promise<boolean> {
  const socket = connect({ host: address, port: agentPort(facts), timeout: CONNECT_MS });
  const { promise, resolve } = Promise.withResolvers<boolean>();
  socket.on('connect', () => resolve(true));
  socket.on('timeout', () => resolve(false));
  socket.on('error', () => resolve(false));
  return promise.finally(() => socket.destroy());
}
