/**
 * Keeps the records of a zone pointed at the hosts that serve (rules E12 to E14). Each action applies the
 * changes planned from the last read, and then reads the zone again.
 */

import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { liveHosts } from '../../../membership/verdict/view.ts';
import { hasObjectKey } from '../../../model/objects/keys.ts';
import { loadObject } from '../../../model/objects/store.ts';
import { zoneRereadRequestType } from '../../../model/objects/types/dns-zone.ts';
import { type ReachedPublicIp, withRemovalRecorded } from '../../../network/domains/zones/addresses.ts';
import { dnsFitnessByAddress, publicAddressesOf } from '../../../network/domains/zones/hosts.ts';
import {
  type PublicZonePlan,
  planPublicZone,
  publicNamesToRead,
} from '../../../network/domains/zones/plan.ts';
import {
  type DnsChange,
  type DnsRecord,
  ownershipQueries,
  type PublicDnsQuery,
  readRecordsAndOwnership,
} from '../../../network/domains/zones/records.ts';
import type { PublicZone, PublicZoneMemory, UnsealedZone } from '../../../network/domains/zones/zone.ts';
import { domainsInZone, PUBLIC_DNS_MEMORY, publicZones } from '../../../network/domains/zones/zone.ts';
import type { Duty } from '../duty.ts';

/** Pauses between two reads: while a verdict is open, while a host is missing, and at rest. */
const [OPEN_MS, MISSING_MS, REST_MS] = [2_000, 60_000, 900_000];
/** Changes are applied only if the read that they are based on is at most this old. */
const FRESH_MS = 3_000;
/** This many hosts try all addresses. The other hosts try only their own. */
const WITNESSES = 3;

export interface PublicDnsAction {
  zone: UnsealedZone;
  changes: DnsChange[];
  /** the queries for each name */
  queries: (readonly [name: string, queries: PublicDnsQuery[]])[];
  probes: { host: HostId; addresses: string[] }[];
  leaving: string[];
  /** a fingerprint of the mesh's state at the time of this read */
  news: string;
}

export interface PublicDnsResult {
  /** in the order of `queries` */
  answers: DnsRecord[][][];
  reached: ReachedPublicIp[];
  /** the provider has refused a change, and still answers */
  refusal?: string | undefined;
}

interface Notes {
  news: string;
  readAt: Millis;
  pauseMs: Millis;
  plan: PublicZonePlan | null;
  silentSince: Map<string, Millis>;
}

function probesOf(state: State, all: string[]): PublicDnsAction['probes'] {
  const others = liveHosts(state).filter((host) => host !== state.self);
  return [state.self, ...others]
    .map((host, at) => ({ host, addresses: at < WITNESSES ? all : publicAddressesOf(state, host) }))
    .filter(({ addresses }) => addresses.length > 0);
}

function pauseAfter({ verdicts, changes, memory }: PublicZonePlan): Millis {
  if (memory.names.length === 0) return REST_MS;
  if (verdicts.some(({ isOpen }) => isOpen)) return OPEN_MS;
  const isSettled = verdicts.every(({ is, fitness }) => is === 'add' || fitness === 'drained');
  return isSettled && changes.length === 0 ? REST_MS : MISSING_MS;
}

export const publicDnsDuty: Duty<PublicZone, PublicZoneMemory, PublicDnsAction, PublicDnsResult, Notes> = {
  ...PUBLIC_DNS_MEMORY,
  timeoutMs: 60_000,
  longestPauseMs: 60_000,
  subjects: (state) => publicZones(state).filter(({ settings }) => !settings?.isCertificatesOnly),
  isAble: (state, { objectId }, host) => hasObjectKey(state, objectId, host),
  newNotes: () => ({ news: '', readAt: 0, pauseMs: 0, plan: null, silentSince: new Map() }),

  look(state, { subject, memory, notes }) {
    const { name, settings, objectId } = subject;
    if (!settings) return null;
    const fitness = dnsFitnessByAddress(state);
    const asked = loadObject(state, zoneRereadRequestType, name);
    const news = JSON.stringify([objectId, asked, domainsInZone(state, subject), [...fitness]]);
    const sinceMs = state.now - notes.readAt;
    const plan = news === notes.news && sinceMs < FRESH_MS ? notes.plan : null;
    notes.plan = null;
    if (!plan && news === notes.news && sinceMs < notes.pauseMs) return null;
    // The zone is read again if this action fails or is dropped.
    notes.pauseMs = 0;
    const queries = publicNamesToRead(state, subject, memory).map(
      (one) => [one, ownershipQueries(one)] as const,
    );
    const probes = queries.length > 0 ? probesOf(state, [...fitness.keys()]) : [];
    const { changes = [], leaving = [] } = plan ?? {};
    return { action: { zone: { ...settings, name }, changes, leaving, queries, probes, news } };
  },

  finish(state, { subject, memory, notes }, action, { answers, reached, refusal }) {
    const addresses = (memory?.addresses ?? []).map((one) =>
      !refusal && action.leaving.includes(one.address) ? withRemovalRecorded(state, one) : one,
    );
    const lastRefusal = (action.changes.length > 0 ? refusal : memory?.refusal) ?? null;
    const before = { ttl: action.zone.ttl, refusal: lastRefusal, names: memory?.names ?? [], addresses };
    const found = new Map(
      action.queries.map(([name], at) => [name, readRecordsAndOwnership(answers[at] ?? [])]),
    );
    const plan = planPublicZone(state, subject, before, found, { reached, silentSince: notes.silentSince });
    // No proxy runs without a domain, so a host's silence means nothing then.
    if (found.size === 0) notes.silentSince.clear();
    // A change without effect is not repeated at once.
    const isNew = plan.changes.length > 0 && !sameValue(plan.changes, action.changes);
    const next = isNew ? { pauseMs: 0, plan } : { pauseMs: pauseAfter(plan), plan: null };
    Object.assign(notes, { news: action.news, readAt: state.now, ...next });
    return plan.changes.length > 0 ? plan.memory : { ...plan.memory, refusal: null };
  },
};
