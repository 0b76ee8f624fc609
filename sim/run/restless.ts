/** Tells which messages show that a mesh has not come to rest. */

import { hostState, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import { RESTLESS } from '../network/fabric.ts';
import { isAgentSilent } from './rest.ts';

/**
 * time for the last work to end before messages are counted, as after an engine restart or a released port
 */
export const QUIET_MS = 10_000;

/**
 * Lists message types that hosts still send although all work has ended. Types that never end are left out.
 */
export const restlessness = (mesh: Mesh, before: Map<string, number>): string[] => {
  const left = (what: string): number => (mesh.net.sent.get(what) ?? 0) - (before.get(what) ?? 0);
  // While hosts confirm tombstones or send alerts one by one, two heartbeats in a row may carry different
  // digests.
  const isCompared = (what: string): boolean =>
    (left('collection') + left('duty') > 0 && COMPARING.has(what)) ||
    (isAnyWithoutEpoch(mesh) && REPAIRING.has(what)) ||
    (isAnyProbedInVain(mesh) && what === 'rows') ||
    what === 'lease' ||
    what === 'granted' ||
    ((what === 'ping' || what === 'pong') && left(what) <= 1 + pingsToUnknown(mesh));
  return [...mesh.net.sent.keys()]
    .filter((what) => !RESTLESS.has(what) && what !== 'stored' && !isCompared(what) && left(what) > 0)
    .map((what) => `${what} ${left(what)}`);
};

/** Messages that compare tables. If nothing differs, no row follows. */
const COMPARING: ReadonlySet<string> = new Set(['buckets', 'held']);
const REPAIRING: ReadonlySet<string> = new Set(['buckets', 'held', 'want', 'rows']);

/**
 * The most pings that may go to broken hosts in `QUIET_MS`. A host that started later pings them every five
 * seconds, since no observer of theirs is left. One more may arrive late over a slow link.
 */
const pingsToUnknown = ({ hosts }: Mesh): number =>
  hosts
    .filter(({ agent }) => agent !== null)
    .map(stateOf)
    .flatMap((state) => knownHosts(state).filter((id) => hostState(state, id) === 'unknown')).length *
  (1 + QUIET_MS / 5_000);

/**
 * True if a host's agent does not answer while packets are lost. Other hosts probe it over TCP, and now and
 * then it seems to be off.
 */
const isAnyProbedInVain = ({ outside, net }: Mesh): boolean =>
  net.paths.lossy.size > 0 && [...outside.values()].some(isAgentSilent);

/**
 * True if a host has lost its store and has a full disk. It cannot write its new epoch, so it differs from
 * all other hosts, which back off their comparisons.
 */
const isAnyWithoutEpoch = ({ outside }: Mesh): boolean =>
  [...outside].some(([host, how]) => how === 'full' && host.agent && stateOf(host).local.nextEpoch !== null);
