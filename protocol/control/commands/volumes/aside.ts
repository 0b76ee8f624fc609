/** Carries out the decisions about data that a failover or a restore has given up: to accept that, or to go back to it (rule F10). */

import { whyNoRoom } from '../../../auction/placement/volume-users.ts';
import { doesFenceHold, failOverAndTell } from '../../../auction/standby/fail-over.ts';
import { noteOlderData } from '../../../auction/standby/older-data.ts';
import { setOf } from '../../../auction/standby/sets.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { saveFirstText, secondText } from '../../../base/words/volume-info.ts';
import { happened } from '../../../membership/verdict/happened.ts';
import { hostName, hostState, hostWord, liveHosts, presentHosts } from '../../../membership/verdict/view.ts';
import { closeLostWrites, lostWritesOf } from '../../../model/volumes/abandoned.ts';
import {
  allAside,
  asideOf,
  closeFailovers,
  closeFailoversOf,
  copyBack,
  openVolumeFailovers,
  type SetAside,
} from '../../../model/volumes/aside.ts';
import { isFencedAgainst, seesMajority } from '../../../model/volumes/fenced.ts';
import { handoverWarnings, repairOrRemove, whyTwoWriters } from '../../../model/volumes/handover.ts';
import { homeOf, isCreated, isSuperseded } from '../../../model/volumes/home.ts';
import { isOnEachHost } from '../../../model/volumes/known.ts';
import { usersOf } from '../../../model/volumes/of-slot.ts';
import { failoverAdvice, isLostHost, standbyRow } from '../../../model/volumes/standbys.ts';
import { mustInstall } from '../../../model/volumes/volume-failover.ts';
import { asideWith, dataIn, mismatchWarnings } from '../../../model/volumes/way-back.ts';
import { volumeId } from '../../../rows/records/volume.ts';
import { writeRow } from '../../../rows/records/write.ts';
import { lostWorkWarnings } from '../../../views/queries/lost-jobs.ts';
import { renewBackups } from './renew-backups.ts';

/** `name`: a volume that has failed over or lost writes, or the set-aside volume of its former primary. */
export function acceptFailover(state: State, name: string): { notes: string[] } | Failure {
  const open = openVolumeFailovers(state).filter(({ volume, aside }) => [volume, aside?.name].includes(name));
  const lost = lostWritesOf(state, name);
  if (open.length + lost.length === 0)
    return failure(
      'NOT_FOUND',
      `${name} has no failover to accept: \`shoal alerts\` lists the failovers that are not accepted yet`,
    );
  closeFailovers(state, open);
  closeLostWrites(state, name);
  const notes = open.map(({ aside, from }) =>
    aside
      ? `${aside.name} uses disk space on ${from}, and ${saveFirstText(aside.name, from)}`
      : `if ${from} returns, its data is set aside, and you get an alert if it has later writes`,
  );
  for (const { keptIn, host } of lost)
    notes.push(`${keptIn} on ${hostName(state, host)} ${saveFirstText(keptIn, hostWord(state, host))}`);
  return { notes };
}

export function whyNoWayBack(
  state: State,
  all: readonly SetAside[],
  { name, of, host }: SetAside,
): string | null {
  const there = hostName(state, host);
  if (hostState(state, host) !== 'alive') return `${there}, which has ${name}, is ${hostState(state, host)}`;
  const [user] = usersOf(state, name);
  if (user) return `${user.name} uses ${name}: remove that service first`;
  if (isOnEachHost(state, of)) return `each host has its own ${of}: ${copyBack(name, of, there)}`;
  const home = homeOf(state, of);
  if (isSuperseded(state, of, host) || (home !== null && mustInstall(state, of, home)))
    return `the failover of ${of} is not complete on both hosts: try again in a moment`;
  const { volumes, fixed, users } = setOf(state, of);
  const apart = [...volumes, ...fixed].find(
    (one) => !all.some((aside) => aside.of === one) && isCreated(state, one) && homeOf(state, one) !== host,
  );
  if (apart !== undefined)
    return `the tasks of ${of} also need ${apart}: run \`shoal volume move ${apart} --to ${hostWord(state, host)}\` first`;
  return whyNoRoom(state, host, users);
}

/** Makes a set-aside volume the data of its original again, by a failover. So the present data is set aside in turn. */
export function revertTo(
  state: State,
  name: string,
): { volumes: string[]; host: string; notes: string[] } | Failure {
  const first = asideOf(state, name);
  if (!first || first.isGone) {
    const [own] = allAside(state)
      .filter(({ of, isGone }) => of === name && !isGone)
      .reverse();
    const advice = own
      ? `specify one, such as ${own.name}`
      : `\`shoal volume backup ${name}\` and \`shoal volume restore\` copy its files`;
    return failure(
      'NOT_FOUND',
      `${name} is not a volume that this version of shoal has set aside: ${advice}`,
    );
  }
  const all = asideWith(state, first);
  const [why] = all.flatMap((one) => whyNoWayBack(state, all, one) ?? []);
  if (why !== undefined) return failure('BUSY', why);
  const notes = [
    `the data with the writes since ${secondText(first.at)} is now set aside as a separate volume, which \`shoal volume ls\` shows`,
    ...new Set(all.flatMap(({ of, host }) => handoverWarnings(state, [of], host))),
    ...mismatchWarnings(state, all),
    ...lostWorkWarnings(state, all.map(dataIn)),
  ];
  const volumes = all.map(({ of }) => of).sort();
  const refusal = refuseTwoWriters(state, all);
  if (refusal) return refusal;
  const byHost = Map.groupBy(all, ({ host }) => host);
  for (const ofHost of byHost.values()) failOverWith(state, ofHost);
  return { volumes, host: [...byHost.keys()].map((host) => hostName(state, host)).join(' and '), notes };
}

function refuseTwoWriters(state: State, all: readonly SetAside[]): Failure | null {
  for (const aside of all) {
    const unsafe = whyTwoWriters(state, [aside.of], aside.host);
    if (unsafe !== null) return failure('BUSY', `${unsafe}: ${wayOut(state, aside)}`);
  }
  return null;
}

function wayOut(state: State, { of, host }: SetAside): string {
  const silent = presentHosts(state).filter((one) => !liveHosts(state).includes(one));
  if (isFencedAgainst(state, of, host) && !seesMajority(state)) return repairOrRemove(state, silent);
  const primary = homeOf(state, of) ?? host;
  if (!isLostHost(state, primary)) return repairOrRemove(state, [primary]);
  // The fence of a lost primary holds only for its successors, and removing the host does not change that.
  const advice = failoverAdvice(state, of) ?? '`shoal status` lists your options';
  return `first give ${of} a working primary; ${advice}`;
}

/** Fails over to set-aside volumes of one host, and closes the earlier failovers. The fence holds here too (rule D31). */
export function goBackTo(state: State, all: readonly SetAside[], isForced: boolean): Failure | null {
  const { host } = all[0]!;
  if (all.some((one) => one.host !== host))
    return failure(
      'BUSY',
      `${all.map(({ name }) => name).join(', ')} are on different hosts: move them to one host first`,
    );
  const refusal = isForced ? null : refuseTwoWriters(state, all);
  if (!refusal) failOverWith(state, all);
  return refusal;
}

function failOverWith(state: State, all: readonly SetAside[]): void {
  const { host } = all[0]!;
  noteOlderData(state, all.map(dataIn));
  const volumes = all.map(({ of }) => of);
  renewBackups(state, volumes);
  closeFailoversOf(state, volumes);
  for (const { name: fromAside, of } of all) {
    const from = hostName(state, homeOf(state, of) ?? host);
    // Hosts only examine the failovers of volumes that have a standby row.
    if (!standbyRow(state, of, state.self))
      writeRow(state, 'standby', volumeId(of), state.self, { plan: null, accepts: null, held: null });
    happened(state, {
      kind: 'volume.reverted',
      host,
      from,
      detail: of,
      cause: `it was the volume ${fromAside}`,
      by: state.self,
    });
  }
  const taken = all.map((one) => {
    const fromAside = one.name;
    const how = doesFenceHold(state, one.of, host) ? { fromAside, awaitsLease: true } : { fromAside };
    return { ...dataIn(one), until: state.wall, how };
  });
  failOverAndTell(state, host, taken);
}
