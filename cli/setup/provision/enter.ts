/** Runs `shoal init` or `shoal join` on the host that `shoal host add` has set up. */

import type { HostInfo, JoinResult } from '../../../protocol/base/contract/api.ts';
import { HOST_SITE_LABEL, PUBLIC_ADDRESS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { isPublicIpv4 } from '../../../protocol/base/formats/public-address.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { WIREGUARD_PORT } from '../../../protocol/base/words/encryption.ts';
import { badRequest } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { createConsent } from '../../connection/consent.ts';
import type { Context } from '../../connection/context.ts';
import type { Addition } from './addition.ts';
import { dataOf, type Facts, readFacts, runWithAgent } from './facts.ts';
import { addressesOf, flagValue, isSet, natAddress } from './flags.ts';
import type { ConnectedHost, Mesh } from './members.ts';
import { firewallAdvice } from './needs.ts';
import { quote, reasonOf } from './shell.ts';
import { agentPort, hasSites, isForwarded } from './site.ts';

const INVITE_MS = 15 * 60_000;

/** A host behind NAT cannot know its public address. Returns the one that ssh has used. */
async function outerAddress({ context, shell, facts }: Addition): Promise<string | undefined> {
  if (!shell.address || isSet('--advertise', facts.flags, facts)) return undefined;
  return natAddress(await addressesOf(shell.address, context.io.env), facts);
}

/** Returns a public address at which other hosts may reach this one. `outer`: its address outside of NAT. */
export function publicAddressOf(facts: Facts, flags: readonly string[], outer?: string): string | undefined {
  const advertised = flagValue('--advertise', flags);
  return (advertised === undefined ? [...facts.addresses, outer ?? ''] : [advertised]).find(isPublicIpv4);
}

const usesSites = ({ options }: Addition, hosts: readonly HostInfo[]): boolean =>
  options.site !== undefined || hasSites(hosts);

function flagsOf({ context, shell, options }: Addition, outer: string | undefined): string {
  if (outer) context.tell(`${shell.name} is behind NAT: hosts outside its network will use ${outer}`);
  const site = options.site === undefined ? '' : ` --site ${quote(options.site)}`;
  return `--json${outer ? ` --public-address ${outer}` : ''}${site}`;
}

/**
 * Takes the host's mesh from the answer of `init` or `join`, since a new member may be too busy for another
 * question.
 */
async function noteMembership(host: Addition, answer: JoinResult | undefined): Promise<void> {
  const { facts, shell } = host;
  if (facts.agent && answer)
    host.facts = { ...facts, agent: { ...facts.agent, mesh: answer.mesh, host: answer.host, id: answer.id } };
  else host.facts = await readFacts(shell);
}

export async function createMesh(host: Addition): Promise<void> {
  const { context, shell, options } = host;
  const outer = await outerAddress(host);
  const isInDoubt = outer !== undefined && options.site !== undefined;
  const flags = flagsOf(host, isInDoubt ? undefined : outer);
  shell.doing('creating the mesh');
  const choice = options.encrypt === undefined ? '' : options.encrypt ? '--encrypt ' : '--no-encrypt ';
  const ran = await runWithAgent(shell, `shoal init ${choice}${flags}`, '');
  if (ran.code !== 0)
    throw badRequest(`${shell.name} is installed, but cannot create a mesh: ${reasonOf(ran)}`);
  host.changes.push('created');
  await noteMembership(host, dataOf<JoinResult>(ran.out));
  if (!isInDoubt || (await isForwarded(outer, host.facts))) await labelPublicAddress(host, outer, true);
  else
    context.tell(
      `note: ${outer}:${agentPort(host.facts)} is closed, so that does not count as the host's public address`,
    );
}

export async function joinMesh(host: Addition, { hosts }: Mesh): Promise<void> {
  const { context, shell, options, facts } = host;
  const outer = await outerAddress(host);
  const address = publicAddressOf(facts, facts.flags, outer);
  const dial = address && usesSites(host, hosts) ? { address, port: agentPort(facts) } : undefined;
  const body = { role: options.role, expiresMs: INVITE_MS, uses: 1, dial };
  const { data } = await createConsent(context, options.yes).send((confirm) =>
    context.call('POST /invite', { query: { confirm }, body }),
  );
  const flags = flagsOf(host, outer);
  context.tell(`${shell.name}: joining`);
  shell.doing('joining');
  const ran = await runWithAgent(shell, `shoal join - ${flags}`, data.invite);
  const membership = dataOf<JoinResult>(ran.out);
  // A host without a tunnel is a member, and the check of the network names its fault.
  if (ran.code !== 0 && !membership?.awaitsHandshake) {
    tellFirewall(host, hosts);
    throw badRequest(`${shell.name} is installed, but cannot join: ${reasonOf(ran)}`);
  }
  const { notes = [], isBehindNat } = membership ?? {};
  for (const note of notes) context.tell(`note: ${oneLine(note)}`);
  host.changes.push('joined');
  await noteMembership(host, membership);
  if (!isBehindNat) await labelPublicAddress(host, outer, false);
  else if (options.site)
    context.tell(
      `${host.facts.agent?.host ?? shell.name} has no public address: other sites reach it through an encrypted tunnel`,
    );
}

export function tellFirewall(host: Addition, hosts: readonly HostInfo[]): void {
  const { context, facts, options } = host;
  if (usesSites(host, hosts))
    context.tell(
      `note: hosts with public addresses must open TCP and UDP ${agentPort(facts)}, and UDP ${WIREGUARD_PORT}, to all addresses`,
    );
  const site = options.site ?? hosts.find(({ id }) => id === facts.agent?.id)?.labels[HOST_SITE_LABEL];
  const near = hosts.filter(({ id, labels }) => id !== facts.agent?.id && labels[HOST_SITE_LABEL] === site);
  const advice =
    near.length > 0 &&
    firewallAdvice(
      facts,
      near.map(({ address }) => address),
    );
  if (advice)
    context.tell(
      `note: ${facts.firewall} is active on that host. Run \`${advice}\` there, and allow this host in the firewalls of the others`,
    );
}

/**
 * Labels a new host with its public address, by which public DNS names it. `outer`: the host's address
 * outside of NAT; `isFirst`: only the host itself knows the mesh.
 */
export async function labelPublicAddress(
  { context, shell, facts, given }: ConnectedHost & { context: Context; given: string[] },
  outer: string | undefined,
  isFirst: boolean,
): Promise<void> {
  const [host, address] = [facts.agent?.id ?? '', [outer ?? '', ...facts.addresses].find(isPublicIpv4)];
  if (!address || given.some((flag) => flag.includes(PUBLIC_ADDRESS_LABEL))) return;
  const command = shoalCommand('host', 'label', host, `${PUBLIC_ADDRESS_LABEL}=${address}`);
  const body = { set: { [PUBLIC_ADDRESS_LABEL]: address } };
  const labelling = isFirst
    ? runWithAgent(shell, command).then(({ code }) => code === 0)
    : context.call('POST /hosts/:host/labels', { params: { host }, body }).then(() => true);
  // The host is a member by now, so nothing here may fail the command.
  if (!(await labelling.catch(() => false))) context.tell(`note: for public DNS, run \`${command}\``);
}
