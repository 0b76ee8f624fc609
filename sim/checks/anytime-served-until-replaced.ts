import { candidatesOf, placementRequest } from '../../protocol/auction/candidates/candidates.ts';
import { claimText } from '../../protocol/auction/claims/texts.ts';
import { filterRefusal } from '../../protocol/auction/filters/index.ts';
import { isWantedGeneration, serviceAtGeneration } from '../../protocol/auction/slots/rollout-rows.ts';
import { isSlotDesired } from '../../protocol/auction/slots/slots.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import { slotIndex, slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import { hostAddressOf, hostBody, hostState, isDrained } from '../../protocol/membership/verdict/view.ts';
import { ownOpenRun } from '../../protocol/model/schedules/runs.ts';
import { SERVICE_GROUPS } from '../../protocol/model/services/join.ts';
import { portsOf, replicasOf, type Service } from '../../protocol/model/services/read.ts';
import { writesAbandonedCopy } from '../../protocol/model/volumes/home.ts';
import { cannotRunSideBySide, replacementOf } from '../../protocol/model/volumes/replacement.ts';
import { isOnSupersededData } from '../../protocol/model/volumes/volume-failover.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import type { Generation } from '../../protocol/rows/records/generation.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import type { RowEntry } from '../../protocol/rows/records/kind.ts';
import { type Row, rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { type Check, remembering } from './check.ts';
import { serving, wasDoubled } from './truth.ts';

type Claim = RowEntry<ClaimBody>;
type IsReached = (rival: Claim) => boolean;

/**
 * `host address port` of each successful connect. The host is named by its id, which two machines with one
 * key share.
 */
const recall = remembering(() => new Set<string>());

/**
 * A host gives up a slot that is wanted and served only if another host serves it, at an endpoint that was
 * reached. A task whose data a failover or an operator has given up waits for nobody (rule F5).
 */
export const servedUntilReplaced: Check = {
  name: 'a task is not stopped before its replacement serves',
  when: 'anytime',
  source: 'rules P7, C1, C2, C10, C58',
  look: () => [],
  probed: (_mesh, memory, { host, address, port, outcome }) => {
    if (outcome === 'open') recall(memory).add(`${host.id} ${address} ${port}`);
  },
  wrote: (mesh, memory, { host, state, rows, claims }) =>
    claims
      .filter((own) => own.body.run === CLAIM_PHASE.released && serves(host, own) && !wasGivenUp(host, own))
      .filter((own) => !isStartedByHand(state, own))
      .flatMap((own) => {
        const service = state.services.get(slotService(own.row.id));
        if (!service || hostBody(state, host.id)?.left || !isSlotDesired(state, service, own.row.id))
          return [];
        if (isOnSupersededData(state, service, own.row.id)) return [];
        if (writesAbandonedCopy(state, serviceAtGeneration(state, service, own.row.group), own.row.id))
          return [];
        if (service.schedule) {
          const run = ownOpenRun(state, service, own.row.id);
          const isCutOff = run?.container === own.body.container && run.result === undefined;
          return isCutOff ? [`${host.name} gives up ${own.row.id} in the middle of its run`] : [];
        }
        const isReached: IsReached = (rival) => wasReached(mesh, state, rival, recall(memory));
        // A newer version may have come later in this turn.
        const { reason } = own.body;
        const wasDrainedAway = reason?.kind === 'drained' && reason.to === undefined;
        // After an undo, a task of an earlier generation is wanted, and may still have to stop first.
        const givesWay = reason?.kind === 'gives-way' && own.row.group < service.generation;
        const fault =
          (isWantedGeneration(state, service, own.row.id, own.row.group) && !givesWay) || wasDrainedAway
            ? faultOfGivingUp(state, service, own, isReached)
            : faultOfUpdate(state, service, own, isReached);
        const isUnwanted = reason?.kind === 'scaled-down' || reason?.kind === 'unsuitable';
        // An autoscaled service wants more slots than `Mode` says. Without news of it, the disk has the count
        // of now.
        const hasSameCount = service.autoscale && !rows.some(({ id }) => id === service.id);
        const wasUnwanted =
          (!hasSameCount && wasStoredUnwanted(host, own)) ||
          wasScaledTwice(host, state, service) ||
          wasSetTwice(rows, host);
        if (isUnwanted && wasUnwanted) return [];
        if (wasDrainedAway && (isTakenSince(host, state, own) || hasNewsOfHosts(rows))) return [];
        if (reason?.kind === 'replaced' && (hasSuccessorEnded(own, claims) || hadSuccessor(own, rows)))
          return [];
        if (hadRival(host, state, own)) return [];
        return fault === null
          ? []
          : [
              `${host.name} gives up ${own.row.id}, which it serves ("${claimText(state, own.body)}"): ${fault}`,
            ];
      }),
};

const serves = (host: Host, { body }: Claim): boolean =>
  body.container !== null && serving(host).some(({ name }) => name === body.container);

/**
 * True if the claim is of an earlier boot. Its container ended then, so somebody started it by hand, and no
 * name leads to it (rule C4).
 */
const isStartedByHand = ({ facts }: State, { body }: Claim): boolean => body.boot !== facts.boot;

/**
 * True if the claim was released before. It is written again only to get a number above the numbers of
 * another machine with the same key.
 */
function wasGivenUp({ disk }: Host, { row }: Claim): boolean {
  const old = disk.rows.get(rowKey(row));
  return (
    old !== undefined && RECORD_KINDS.claim.parse(decode(old.body), old.group).run === CLAIM_PHASE.released
  );
}

/**
 * True if the newer version failed or ended in this turn too. After a stall the news of both comes at once.
 */
const hasSuccessorEnded = ({ row: { id, group } }: Claim, claims: Claim[]): boolean =>
  claims.some(
    ({ row, body }) =>
      row.id === id &&
      row.group > group &&
      (body.lastFailure !== undefined || body.run === CLAIM_PHASE.released),
  );

/**
 * True if this turn brought the news that the newer version served. Later news of the same turn may say that
 * it has ended.
 */
const hadSuccessor = ({ row: { id, group } }: Claim, rows: Row[]): boolean =>
  rows.some((row) => {
    if (row.kind !== 'claim' || row.id !== id || row.group <= group) return false;
    const { run, ran } = RECORD_KINDS.claim.parse(decode(row.body), row.group);
    return run === CLAIM_PHASE.healthy || (run === CLAIM_PHASE.released && ran);
  });

/**
 * True if the other host did serve when this one gave way to it, and has given up the slot since. That news
 * came in this turn or later.
 */
function hadRival({ disk }: Host, state: State, { row: own, body: { reason } }: Claim): boolean {
  if (reason?.kind !== 'yielded' && reason?.kind !== 'drained' && reason?.kind !== 'moved') return false;
  return entriesOf(state.table, 'claim', own.id).some(
    ({ row, body }) =>
      row.group === own.group &&
      row.origin === reason.to &&
      body.run === CLAIM_PHASE.released &&
      body.ran === true &&
      disk.rows.get(rowKey(row))?.seq !== row.seq,
  );
}

/**
 * True if the host that serves the slot now was heard only in this turn. When the drained host decided, no
 * host had taken the slot.
 */
const isTakenSince = ({ disk }: Host, state: State, own: Claim): boolean =>
  rivalsOf(state, own, (generation) => generation === own.row.group).some(
    ({ row }) => disk.rows.get(rowKey(row))?.seq !== row.seq,
  );

/**
 * True if this turn brought news of hosts. A host that could take the slot now may have been drained or away
 * before.
 */
const hasNewsOfHosts = (rows: Row[]): boolean => rows.some(({ kind }) => kind === 'node' || kind === 'host');

/**
 * True if the service was scaled more than once in this turn, as when commands wait for a stall to end. Fewer
 * replicas were wanted for a moment.
 */
function wasScaledTwice({ disk }: Host, state: State, service: Service): boolean {
  const { mode } = SERVICE_GROUPS;
  const now = entriesOf(state.table, 'service', service.id).filter(({ row }) => row.group === mode);
  const before = [...disk.rows.values()].filter(
    ({ kind, id, group }) => kind === 'service' && id === service.id && group === mode,
  );
  const writes = now.reduce((sum, { body }) => sum + body.writes, 0);
  const writesBefore = before.reduce(
    (sum, row) => sum + RECORD_KINDS.service.parse(decode(row.body), mode).writes,
    0,
  );
  return writes - writesBefore > 1;
}

/**
 * True if the slot was not wanted by the number of replicas on disk. The disk refused to store the release,
 * and by now more replicas are wanted again.
 */
function wasStoredUnwanted({ disk }: Host, { row }: Claim): boolean {
  const { mode } = SERVICE_GROUPS;
  const [last] = [...disk.rows.values()]
    .filter(({ kind, id, group }) => kind === 'service' && id === slotService(row.id) && group === mode)
    .sort((a, b) => b.hlc - a.hlc || (a.origin < b.origin ? 1 : -1));
  if (!last) return false;
  const { value } = RECORD_KINDS.service.parse(decode(last.body), mode);
  return Number(slotIndex(row.id)) > replicasOf({ Mode: value } as ServiceSpec);
}

/** True if operators changed this host in this turn. A drain or a label may have been set and taken back. */
const wasSetTwice = (rows: Row[], { id }: Host): boolean =>
  rows.some((row) => row.kind === 'node' && row.id === id);

const rivalsOf = (
  state: State,
  { row }: Claim,
  isRival: (generation: string) => boolean,
  seen: string[] = ['alive', 'suspect'],
): Claim[] =>
  entriesOf(state.table, 'claim', row.id).filter(
    (other) =>
      other.row !== row &&
      isRival(other.row.group) &&
      other.body.run === CLAIM_PHASE.healthy &&
      (seen.includes(hostState(state, other.row.origin)) || isJudgedNow(state, other.row.origin)),
  );

/**
 * True if the verdict on this host changed in this turn, as when a partition ends. The claim may have been
 * given up just before.
 */
const isJudgedNow = ({ membership, now }: State, host: HostId): boolean =>
  membership.peers.get(host)?.stateSince === now;

/**
 * True if a task that stops first moves, and its successor has won the slot and waits only for its end
 * (rules C47, C58).
 */
const stopsFirstInMove = ({ table }: State, service: Service, { row, body }: Claim): boolean =>
  (portsOf(service.spec).length === 0 || replacementOf(service).isStopFirst) &&
  body.placed === 'leaves' &&
  body.reason?.kind === 'gives-way' &&
  entriesOf(table, 'claim', row.id).some((other) => other.body.reason?.kind === 'awaits-end');

function faultOfGivingUp(state: State, service: Service, own: Claim, isReached: IsReached): string | null {
  if (own.body.reason?.kind === 'left-to-others' || stopsFirstInMove(state, service, own)) return null;
  if (isDrained(state, state.self) && !isAdmittedElsewhere(state, service, own)) return null;
  // After a rollback, two generations are wanted that have the same containers.
  const isAlike = (generation: Generation): boolean =>
    generation === own.row.group || isWantedGeneration(state, service, own.row.id, generation);
  const rivals = rivalsOf(state, own, isAlike);
  if (rivals.length === 0) return 'no other host serves it';
  return rivals.some(isReached) ? null : 'it has not reached the other host that serves it';
}

/**
 * Returns why a task of an older version must not end, or null. The task may end to free a fixed port or a
 * volume, if the service asks for that order, or if a newer version serves. After a partition two old tasks
 * may serve, and one of them may end.
 */
function faultOfUpdate(state: State, service: Service, own: Claim, isReached: IsReached): string | null {
  const isAsked = own.body.reason?.kind === 'gives-way';
  if (isAsked || cannotRunSideBySide(service) || own.row.group > service.generation) return null;
  // Tasks of a stalled or ended agent count while they answer (rule V3).
  const seen = ['alive', 'suspect', 'stalled', 'agent-down'];
  const isNewer = (generation: Generation): boolean =>
    generation > own.row.group || isWantedGeneration(state, service, own.row.id, generation);
  const newer = rivalsOf(state, own, isNewer, seen);
  if (newer.length > 0) return null;
  const older = rivalsOf(state, own, (generation) => generation !== service.generation);
  return older.some(isReached) ? null : 'its new version does not serve yet';
}

const isAdmittedElsewhere = (state: State, service: Service, { row }: Claim): boolean =>
  candidatesOf(state).some(
    (other) =>
      other.host !== state.self && filterRefusal(other, placementRequest(state, service, row.id)) === null,
  );

/**
 * True if this host has connected to the rival's endpoint. Also true if the check cannot tell: the service
 * has no TCP port, or this host had a copy, whose connects were not watched. If two machines have the rival's
 * key, either may have been reached.
 */
function wasReached(mesh: Mesh, state: State, { row, body }: Claim, reached: Set<string>): boolean {
  const port = body.ports.find(({ protocol, published }) => protocol === 'tcp' && published > 0)?.published;
  if (port === undefined || wasDoubled(mesh, state.self)) return true;
  // A container at another site is tried at its own address.
  if (body.ports.some(({ target }) => reached.has(`${state.self} ${body.address} ${target}`))) return true;
  const machines = [...mesh.hosts, ...mesh.twins.values()].filter(({ id }) => id === row.origin);
  const addresses = [hostAddressOf(state, row.origin)?.address, ...machines.map(({ address }) => address)];
  return addresses.some((address) => reached.has(`${state.self} ${address} ${port}`));
}
