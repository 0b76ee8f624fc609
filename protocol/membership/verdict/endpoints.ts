/**
 * Probes the endpoints of hosts whose agent is down or stalled, or has lost its engine (rules V3, V11).
 *
 * The containers there may still serve, so names and claims stay while their endpoints answer. Observers
 * connect to each published TCP port once a second. When two of them find it dead, names leave it out, and
 * its slot opens a few seconds later. A container without such a port is tried at its own address (rule V21).
 */

import { ipBlockOf } from '../../base/addresses/range.ts';
import type { HostId, SocketAddress } from '../../base/identity.ts';
import type { TcpProbeOutcome } from '../../base/input.ts';
import { isInSortedList } from '../../base/sorted-list.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { type ClaimBody, hasWon, isHealthy } from '../../rows/records/claim.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { bodyByOrigin, claimsOfOrigin, entriesOf } from '../../rows/records/table.ts';
import { writeRow } from '../../rows/records/write.ts';
import { observesHost } from './accuse.ts';
import { OTHER_SITE_CONNECT_MS, startTcpProbe } from './probe.ts';
import { isAtOtherSite } from './sites.ts';
import type { EndpointProbe } from './state.ts';
import { votersOn, votesAbout } from './verdict.ts';
import { hostAddressOf, hostBody, hostState, membershipView, peerOf } from './view.ts';

const claimName = (entry: RowEntry<ClaimBody>): string => `${entry.row.id}|${entry.row.group}`;

function isAgentDownOrStalled(state: State, host: HostId): boolean {
  const standing = hostState(state, host);
  return standing === 'agent-down' || standing === 'stalled';
}

/**
 * True if the host's agent runs but has lost its engine. Its claims then describe containers as they were
 * before.
 */
export function isEngineGone(state: State, host: HostId): boolean {
  const body = hostBody(state, host);
  return body?.engineKind === 'none' && body.engineStart !== '' && body.engineStart !== 'none';
}

/** True if no agent looks after the host's containers. They may still serve. */
export const lacksAgentOrEngine = (state: State, host: HostId): boolean =>
  isAgentDownOrStalled(state, host) || isEngineGone(state, host);

export const claimProbePort = (body: ClaimBody): number | undefined => {
  const open = body.ports.filter(({ protocol }) => protocol === 'tcp');
  return open.find(({ published }) => published > 0)?.published ?? open.find(({ entry }) => entry)?.entry;
};

/** The discard port. The kernel of a running container refuses the connection, and that is the answer. */
export const DISCARD_PORT = 9;

/**
 * True if the container is probed at its own address. That needs an overlay address: any other may belong to
 * another machine here.
 */
const isTriedByAddress = (
  { up, leases }: State['network'],
  body: ClaimBody,
): body is ClaimBody & { address: string } =>
  up !== null && isHealthy(body) && !body.finished && leases.holders.has(ipBlockOf(body.address ?? '') ?? -1);

/**
 * Returns where to probe a container. A port that is open on every host says nothing about this container, so
 * its own address is used.
 */
function endpointAt({ network }: State, body: ClaimBody, host: SocketAddress): SocketAddress | undefined {
  const port = claimProbePort(body);
  if (port === undefined)
    return isTriedByAddress(network, body) ? { address: body.address, port: DISCARD_PORT } : undefined;
  const shared = body.ports.find(({ entry, protocol }) => entry === port && protocol === 'tcp');
  return shared && network.up && body.address
    ? { address: body.address, port: shared.target }
    : { address: host.address, port };
}

/** Published ports are not open between sites, so a container there is tried only at its own address. */
function endpointAtOtherSite({ network }: State, body: ClaimBody): SocketAddress | undefined {
  if (!isTriedByAddress(network, body)) return undefined;
  const port = claimProbePort(body);
  if (port === undefined) return { address: body.address, port: DISCARD_PORT };
  const open = body.ports.find((one) => one.protocol === 'tcp' && [one.published, one.entry].includes(port));
  return open && { address: body.address, port: open.target };
}

/**
 * Connects to every published TCP port of the unattended hosts that this host observes, once a second. A host
 * without its engine probes itself too, since the last host of a mesh has no observers.
 */
export function probeUnattendedEndpoints(state: State): void {
  if (state.now < state.membership.nextEndpointRoundAt) return;
  state.membership.nextEndpointRoundAt = state.now + state.config.tunables.endpointProbeMs;
  const { members, withoutVote } = membershipView(state);
  for (const host of [...new Set([...withoutVote, ...state.membership.engineGone.keys()])].sort())
    if (
      isInSortedList(members, host) &&
      lacksAgentOrEngine(state, host) &&
      (host === state.self || observesHost(state, host))
    )
      probeEndpointsOf(state, host);
}

function probeEndpointsOf(state: State, host: HostId): void {
  const at = hostAddressOf(state, host);
  const isFar = isAtOtherSite(state, host);
  for (const entry of claimsOfHost(state, host)) {
    const endpoint = isFar ? endpointAtOtherSite(state, entry.body) : at && endpointAt(state, entry.body, at);
    if (!hasWon(entry.body) || !endpoint) continue;
    const { endpointProbeMs } = state.config.tunables;
    const target = { about: 'endpoint', host, claim: claimName(entry) } as const;
    startTcpProbe(state, endpoint, isFar ? OTHER_SITE_CONNECT_MS : endpointProbeMs, target);
  }
}

export const claimsOfHost = ({ table }: State, host: HostId): readonly RowEntry<ClaimBody>[] =>
  claimsOfOrigin(table, host);

export function onEndpointProbed(state: State, host: HostId, claim: string, outcome: TcpProbeOutcome): void {
  if (!lacksAgentOrEngine(state, host)) return;
  const probe = probeOf(endpointsOf(state, host), claim);
  const entry = claimsOfHost(state, host).find((one) => claimName(one) === claim);
  const isByAddress = entry !== undefined && claimProbePort(entry.body) === undefined;
  const isAnswer = outcome === 'open' || (isByAddress && outcome === 'refused');
  if (isByAddress && isAnswer) probe.hasAnswered = true;
  // A container that has never answered may have a firewall of its own, so its silence proves nothing.
  if (isByAddress && !probe.hasAnswered) return;
  const { endpointMisses, agentDownAfterMs } = state.config.tunables;
  probe.misses = isAnswer ? 0 : probe.misses + 1;
  const dead = probe.misses >= endpointMisses;
  if ((!dead && probe.misses > 0) || host === state.self) return;
  // Most outages are restarts of an agent, which end long before anybody needs these rows.
  const reached = isByAddress && !dead && state.now >= unattendedSince(state, host) + agentDownAfterMs / 2;
  const incarnation = hostBody(state, host)?.incarnation ?? 0;
  const ours = bodyByOrigin(state.table, 'probe', host, claim, state.self);
  if ((ours?.dead ?? false) !== dead || (ours?.reached ?? false) !== reached)
    writeRow(state, 'probe', host, claim, { incarnation, dead, reached: reached || undefined });
}

const endpointsOf = (state: State, host: HostId): Map<string, EndpointProbe> =>
  host === state.self ? state.membership.ownEndpoints : peerOf(state, host).endpoints;

function probeOf(endpoints: Map<string, EndpointProbe>, claim: string): EndpointProbe {
  const known = endpoints.get(claim);
  if (known) return known;
  const created = { misses: 0, deadSince: null };
  endpoints.set(claim, created);
  return created;
}

/**
 * Notes since when the observers agree that an endpoint of an unattended host is dead (rule V11).
 * Called whenever hosts are judged.
 */
export function noteDeadEndpoints(state: State, host: HostId): void {
  noteEngineGone(state, host);
  const endpoints = endpointsOf(state, host);
  if (!lacksAgentOrEngine(state, host)) {
    withdrawProbes(state, host);
    return endpoints.clear();
  }
  for (const entry of claimsOfHost(state, host)) {
    const name = claimName(entry);
    const isDead = isAgreedDead(state, host, name, claimProbePort(entry.body) !== undefined);
    const isReached = !isDead && isReportedReached(state, host, name);
    const { deadSince = null, isReached: wasReached = false } = endpoints.get(name) ?? {};
    if (isDead === (deadSince !== null) && isReached === wasReached) continue;
    Object.assign(probeOf(endpoints, name), {
      deadSince: isDead ? (deadSince ?? state.now) : null,
      isReached,
    });
    state.dirty.all = true;
    state.membership.isViewOld = true;
  }
}

/**
 * True if enough observers find the endpoint dead. An observer that accuses the whole host as `unreachable`
 * counts too: it reaches none of its endpoints, and stops probing them once the host has failed.
 */
function isAgreedDead(state: State, host: HostId, claim: string, hasPort: boolean): boolean {
  const voters = votersOn(state, host);
  const alerts = votesAbout(state, host);
  const votes = voters.filter(
    (o) =>
      (hasPort && alerts.get(o)?.says === 'unreachable') ||
      bodyByOrigin(state.table, 'probe', host, claim, o)?.dead === true,
  );
  const misses = host === state.self ? (state.membership.ownEndpoints.get(claim)?.misses ?? 0) : 0;
  const own = misses >= state.config.tunables.endpointMisses ? 1 : 0;
  return votes.length + own >= Math.max(1, Math.min(2, voters.length));
}

const isReportedReached = (state: State, host: HostId, claim: string): boolean =>
  votersOn(state, host).some(
    (voter) => bodyByOrigin(state.table, 'probe', host, claim, voter)?.reached === true,
  );

function noteEngineGone(state: State, host: HostId): void {
  const { engineGone } = state.membership;
  if (isEngineGone(state, host) === engineGone.has(host)) return;
  if (!engineGone.delete(host)) engineGone.set(host, state.now);
  state.dirty.all = true;
  state.membership.isViewOld = true;
}

/**
 * Takes back this host's reports of endpoints. An agent that survived the outage keeps its incarnation, so
 * they would count in the next outage as well.
 */
function withdrawProbes(state: State, host: HostId): void {
  for (const { row, body } of entriesOf(state.table, 'probe', host))
    if (row.origin === state.self && (body.dead || body.reached))
      writeRow(state, 'probe', host, row.group, { ...body, dead: false, reached: undefined });
}

/** Returns when the host's agent or its engine was lost, whichever came first. */
export function unattendedSince(state: State, host: HostId): Millis {
  const engineMs = state.membership.engineGone.get(host) ?? state.now;
  const peer = state.membership.peers.get(host);
  return peer && isAgentDownOrStalled(state, host) ? Math.min(peer.stateSince, engineMs) : engineMs;
}

/**
 * Returns since when the observers agree that the claim's port is dead; null if it answers or the claim has
 * none.
 */
export const endpointDeadSince = (state: State, entry: RowEntry<ClaimBody>): Millis | null =>
  endpointsOf(state, entry.row.origin).get(claimName(entry))?.deadSince ?? null;

/**
 * True if an observer of the claim's host reports that the container answers at its own address (rule V21).
 */
export const answersAtOwnAddress = (state: State, entry: RowEntry<ClaimBody>): boolean =>
  endpointsOf(state, entry.row.origin).get(claimName(entry))?.isReached === true;
