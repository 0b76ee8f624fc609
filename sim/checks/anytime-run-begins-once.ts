import { slotIndex, slotService, splitClaimId } from '../../protocol/base/slot.ts';
import { isoText, type Millis } from '../../protocol/base/time.ts';
import { liveHosts } from '../../protocol/membership/verdict/view.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { running } from '../engine/engine.ts';
import type { Host } from '../machine/host.ts';
import { scheduledAtOf } from '../workload/schedule.ts';
import { type Check, remembering } from './check.ts';
import { FAR_MS, isWell, sidesOf, steadyMs } from './steady.ts';

/** Up to this size all hosts are neighbours, so blocked links make no second side (rule V30). */
const MAX_NEIGHBOURHOOD = 5;

/** The starts that agents have asked for, by slot and time of the run. */
const recall = remembering(() => new Map<string, { host: Host; name: string; askedAt: Millis }[]>());

/**
 * A scheduled task never begins on a host that has the record of its run, nor before its job existed. On one
 * side of an undisturbed mesh it begins only once, and not while a container of its slot runs.
 */
export const runBeginsOnce: Check = {
  name: 'a scheduled task begins once on each side, and never beside its last run',
  when: 'anytime',
  source: 'rules J1, J2, J3, V30',
  look: () => [],
  asked: (mesh, memory, { host, state, op }) => {
    const at = op.op === 'start' ? scheduledAtOf(op.container.env) : undefined;
    if (op.op !== 'start' || at === undefined) return [];
    const { slot } = splitClaimId(op.container.claim);
    const { now } = mesh.world;
    const earlier = recall(memory).get(`${slot} ${at}`) ?? [];
    recall(memory).set(`${slot} ${at}`, [...earlier, { host, name: op.container.name, askedAt: now }]);
    const sides = sidesOf(mesh, memory);
    const isNear = ({ id }: Host): boolean => sides.has(id) && sides.get(id) === sides.get(host.id);
    const calmMs = mesh.net.paths.loss > 0 || mesh.net.floodLoss > 0 ? 0 : steadyMs(mesh, memory) - FAR_MS;
    const started = earlier.filter((one) => one.host.engine.started.some(({ name }) => name === one.name));
    const isKnown = entriesOf(state.table, 'rollout', slotService(slot)).some(({ body }) =>
      body.runs?.some((run) => run.at === at && run.index === slotIndex(slot) && run.endedAt !== undefined),
    );
    const { blocked, cuts } = mesh.net.paths;
    const isOnlyBlocked =
      blocked.size > 0 &&
      cuts.size === 0 &&
      mesh.hosts.length <= MAX_NEIGHBOURHOOD &&
      mesh.hosts.every((one) => isWell(one) && liveHosts(state).includes(one.id));
    const twice = started.find((one) => (isOnlyBlocked || isNear(one.host)) && now - one.askedAt < calmMs);
    const beside = mesh.hosts.find(
      (other) =>
        calmMs > 0 &&
        isNear(other) &&
        running(other.engine).some(({ claim }) => splitClaimId(claim).slot === slot),
    );
    const createdAt = state.services.get(slotService(slot))?.createdAt ?? 0;
    // The stamp of a deploy does not tell its time once the clocks are set back (rule R19).
    const isEarly = at < createdAt && [...state.futureTimes.keys()].every((time) => time < createdAt);
    return [
      isKnown && 'whose end it knows',
      twice && `which ${twice.host.name} has begun before`,
      beside && `while a container of the slot runs on ${beside.name}`,
      isEarly && 'which is from before the deploy',
    ].flatMap((fault) => (fault ? `${host.name} begins the run of ${isoText(at)} of ${slot}, ${fault}` : []));
  },
};
