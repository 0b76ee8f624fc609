import { keptSurplusReplicas } from '../../protocol/auction/placement/surplus.ts';
import { desiredSlots } from '../../protocol/auction/slots/slots.ts';
import {
  globalTaskStopsLast,
  type RunningTask,
  tasksRunningHere,
} from '../../protocol/auction/start-order/leaving-host.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { isDrained } from '../../protocol/membership/verdict/view.ts';
import { isHeldBack } from './admitted.ts';
import { type Check, remembering } from './check.ts';
import { isWell, steadyMs } from './steady.ts';
import { begun } from './truth.ts';

interface Ticks {
  at: Millis;
  token: number;
  /** sequence number of the host's rows: floods of new rows use timers as well */
  seq: number;
  /** time of the core's last news, if the core is idle */
  restsAfter: Millis | null;
  /** start of the present idle period, and the lowest number of timers started per tick since */
  calmSince: Millis;
  fewest: number;
}

const recall = remembering(() => new WeakMap<State, Ticks>());
const CALM_MS = 6_000;
const STEADY_MS = 3_000;

const waitsInDrain = (state: State, { service, slot }: RunningTask): boolean =>
  isDrained(state, state.self) && globalTaskStopsLast(state, service, slot);

/**
 * A held-back update, a kept surplus replica and a global task that stops last are reviewed at intervals
 * (rules C80, C85, V38).
 */
const reviewsService = (state: State): boolean =>
  [...state.fallbackTimers.keys()].some((id) => {
    const service = state.services.get(id);
    if (!service) return false;
    if (keptSurplusReplicas(state, service).length > 0) return true;
    if (tasksRunningHere(state).some((one) => one.service === service && waitsInDrain(state, one)))
      return true;
    return desiredSlots(state, service).some((slot) => isHeldBack(state, service, slot));
  });

/** While a deploy is open, a look at it that falls into the pause is made up for by a timer (rule C24). */
const judgesDeploy = ({ now, order, config }: State): boolean =>
  now - order.judging.nextAt < config.tunables.restTickMs;

/** A core has one tick timer. While little happens it starts no other timers. */
export const clockTicksOnce: Check = {
  name: 'a core has one tick timer',
  when: 'anytime',
  source: 'rule K2',
  look: (mesh, memory) =>
    begun(mesh).flatMap(({ host, state }) => {
      const { now: at } = mesh.world;
      const restsAfter = state.pace.isResting ? state.pace.newsAt : null;
      const anew = { at, token: state.nextToken, seq: state.meta.seq, restsAfter };
      const before = recall(memory).get(state);
      // A bid that waits for a better one sets timers of its own, and so does each task that has just begun
      // to serve again.
      const isIdle = [...state.local.work.values()].every(
        ({ phase, dueAt }) => phase === 'up' && dueAt === Number.POSITIVE_INFINITY,
      );
      const awaitsBids = state.auction.plans.some(
        ({ madeAt }) => state.now - madeAt < state.config.tunables.bidExpiryMs,
      );
      if (!isWell(host) || !isIdle || awaitsBids || reviewsService(state) || judgesDeploy(state)) {
        recall(memory).delete(state);
        return [];
      }
      if (!before || steadyMs(mesh, memory) <= STEADY_MS || anew.seq !== before.seq) {
        recall(memory).set(state, { ...anew, calmSince: at, fewest: Number.POSITIVE_INFINITY });
        return [];
      }
      const { tickMs, restTickMs } = state.config.tunables;
      const hasRested = restsAfter !== null && restsAfter === before.restsAfter;
      const ticks = (at - before.at) / (hasRested ? restTickMs : tickMs);
      const begunNow = (anew.token - before.token) / ticks;
      const fewest = Math.min(before.fewest, begunNow);
      recall(memory).set(state, { ...anew, calmSince: before.calmSince, fewest });
      return at - before.calmSince >= CALM_MS && fewest > 1.4
        ? [`${host.name} starts at least ${fewest.toFixed(1)} timers for each tick`]
        : [];
    }),
};
