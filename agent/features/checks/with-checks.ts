/**
 * Wraps an engine, and adds to its reports what the agent itself finds out about running containers
 * (rules C31, C32, C57, C89, E24).
 */

import type { EngineEvent, ObservedContainer } from '../../../protocol/base/engine.ts';
import type { State } from '../../../protocol/base/state.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { hasOtherRelease, planEarlyHealthCheck } from '../../../protocol/reconcile/containers/early-check.ts';
import { containerCheckPlan } from '../../../protocol/views/queries/checks.ts';
import {
  type PreTrafficCheck,
  preTrafficCheckOf,
} from '../../../protocol/views/queries/pre-traffic-check.ts';
import { frontPageProbePlanner, recordedProbeResults } from '../../../protocol/views/queries/probed.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { delay } from '../../base/waiting.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { Loop } from '../../loop/loop.ts';
import { type EarlyHealthResult, mayCheckHaveKilled, runEarlyHealthCheck } from './early.ts';
import { repeatPreTrafficCheck } from './first-visit.ts';
import { type FrontPageWatch, probeFrontPagesIfDue } from './page-watch.ts';
import { type ListeningPorts, type ReadListeningPorts, watchListeningPorts } from './ports.ts';
import { type HealthFinding, startHealthWatch, type WatchedContainer } from './watches.ts';

interface Visit {
  beginIfReady(): void;
  hasBegun?: true;
  isSlow?: true;
  fault?: string;
}

interface Watched {
  /** the engine's own last report */
  seen: ObservedContainer;
  found: HealthFinding;
  early: EarlyHealthResult;
  /** runs early checks until one passes; absent: only Docker checks this container */
  checkEarly?: () => void;
  listening?: ListeningPorts;
  readPorts: ReadListeningPorts;
  /** present until the container of a new version has passed its first visit */
  visit?: Visit;
  pages?: FrontPageWatch;
  /** the state of the core for which its probes were last planned */
  plannedAt?: string;
  stop: AbortController;
}

/** Health states from best to worst. A container with two checks has the worse result. */
const RANKS = ['none', 'healthy', 'starting', 'unhealthy'];

/** After this time, the claim of a container says what its first visit waits for. */
const SLOW_VISIT_MS = 3_000;

function withFindings({ seen, found, early, listening, pages }: Watched): ObservedContainer {
  const health = early.passedAt !== undefined && seen.health === 'starting' ? 'healthy' : seen.health;
  const isOutranked = found.health && RANKS.indexOf(found.health) < RANKS.indexOf(health);
  return {
    ...seen,
    health,
    ...(early.hasClosedPort && { isHarmedByCheck: true }),
    ...(!isOutranked && found),
    ...(listening && { listening }),
    ...(pages && { probed: pages.probed }),
  };
}

/** A container does not look ready before it has passed its first visit, which begins here. */
function shown(one: Watched): ObservedContainer {
  one.visit?.beginIfReady();
  const container = withFindings(one);
  if (!one.visit?.hasBegun) return container;
  if (one.visit.fault)
    return { ...container, health: 'unhealthy', probe: one.visit.fault, failsRequests: true };
  if (one.visit.isSlow && container.health !== 'unhealthy')
    return { ...container, health: 'starting', probe: 'its front page does not work yet' };
  if (container.health === 'none') return { ...container, listening: [] };
  return container.health === 'healthy' ? { ...container, health: 'starting' } : container;
}

function planVisit(one: Watched, read: () => PreTrafficCheck | null, changed: () => void): void {
  const planned = read();
  if (!planned) return;
  const ports = [...planned.pages, ...planned.signIns.map(({ ask }) => ask)].map(({ port }) => port);
  const visit: Visit = {
    beginIfReady() {
      const { health, listening } = withFindings(one);
      const isReady =
        health === 'none'
          ? ports.every((port) => listening?.includes(port))
          : health === 'healthy' && planned.workingPorts.every((port) => listening?.includes(port) ?? true);
      if (visit.hasBegun || !isReady) return;
      // A container without a check may have been accepted before it opened these ports.
      if (!read()) return;
      visit.hasBegun = true;
      void delay(SLOW_VISIT_MS, one.stop.signal, false).then(() => {
        visit.isSlow = true;
        if (one.visit === visit) changed();
      });
      void repeatPreTrafficCheck(read, one.stop.signal, (fault) => {
        one.visit = fault === null ? undefined : { ...visit, fault };
        changed();
      });
    },
  };
  one.visit = visit;
}

/**
 * The returned function probes the front pages that are due. It computes nothing while the mesh is at rest.
 */
function pageProber(watched: Map<string, Watched>, changed: (one: Watched) => void): (state: State) => void {
  return (state) => {
    const now = performance.now();
    const mark = `${state.table.changes} ${state.pace.newsAt}`;
    const planOf = frontPageProbePlanner(state);
    for (const one of watched.values()) {
      const { pages } = one;
      if (!pages || pages.isBusy || (one.plannedAt === mark && now < pages.dueAt)) continue;
      one.plannedAt = mark;
      const plan = planOf(one.seen);
      const known = pages.probed;
      void probeFrontPagesIfDue(pages, plan, now).then(() => sameValue(known, pages.probed) || changed(one));
    }
  };
}

/** `read` is null until the loop runs. */
interface Core {
  read: Loop['read'] | null;
}

function begin(
  engine: Engine,
  core: Core,
  seen: ObservedContainer,
  changed: (one: Watched) => void,
): Watched {
  const one: Watched = {
    seen,
    found: {},
    early: {},
    readPorts: async () => undefined,
    stop: new AbortController(),
  };
  const subject: WatchedContainer = {
    container: seen,
    checked: () => core.read?.((state) => containerCheckPlan(state, one.seen)) ?? null,
    isPaused: () => one.seen.isPaused === true || engine.isFrozen?.(seen.id) === true,
    signal: one.stop.signal,
    tell(found) {
      one.found = found;
      changed(one);
    },
  };
  if (core.read) one.pages = { ...core.read((state) => recordedProbeResults(state, seen)), dueAt: 0 };
  one.found = startHealthWatch(subject);
  const readVisit = () => core.read?.((state) => preTrafficCheckOf(state, one.seen)) ?? null;
  planVisit(one, readVisit, () => changed(one));
  if (engine.listening) {
    one.listening = subject.checked()?.listened ?? [];
    one.readPorts = watchListeningPorts(subject, engine.listening, one.listening, (ports) => {
      one.listening = ports;
      changed(one);
    });
  }
  if (seen.health === 'starting') beginEarlyCheck(engine, core, one, subject, () => changed(one));
  return one;
}

const isBeingStopped = ({ read }: Core, name: string): boolean =>
  read?.(({ local }) => local.ending.has(name)) === true;

function beginEarlyCheck(
  engine: Engine,
  core: Core,
  one: Watched,
  subject: WatchedContainer,
  changed: () => void,
): void {
  // The agent has restarted, and the claim remembers the pass.
  if (subject.checked()?.wasHealthy) one.early = { hasPassed: true, passedAt: Date.now() };
  const plan = core.read?.((state) => planEarlyHealthCheck(state, one.seen));
  if (!plan) return;
  const isStarting = (): boolean =>
    !subject.signal.aborted && one.seen.health === 'starting' && !isBeingStopped(core, one.seen.name);
  const starting = { ...subject, isStarting, readPorts: one.readPorts };
  one.checkEarly = () => void runEarlyHealthCheck(engine, starting, plan, one.early).then(changed);
  if (!one.early.hasPassed) one.checkEarly();
}

/** The early checks begin again, so that one slow answer does not cost a whole interval. */
function endRefutedPass(core: Core, { seen, early, checkEarly }: Watched): void {
  if (early.passedAt === undefined || (seen.checkFailedAt ?? 0) < early.passedAt) return;
  if (!core.read?.((state) => hasOtherRelease(state, seen))) return;
  early.passedAt = undefined;
  checkEarly?.();
}

export function withHealthChecks(engine: Engine, core: Core): Engine {
  const watched = new Map<string, Watched>();
  let report: (event: EngineEvent) => void = () => undefined;

  const probePages = pageProber(watched, changed);
  const stopProbing = everySeconds(1, () => core.read?.(probePages));

  function changed(one: Watched): void {
    if (!one.stop.signal.aborted) report({ event: 'changed', container: shown(one) });
  }

  function forget(name: string): void {
    watched.get(name)?.stop.abort();
    watched.delete(name);
  }

  function mark(seen: ObservedContainer): ObservedContainer {
    const known = watched.get(seen.name)?.seen.id === seen.id ? watched.get(seen.name) : undefined;
    if (!known || seen.state !== 'running') forget(seen.name);
    if (seen.state !== 'running') {
      const isHarmed =
        known && mayCheckHaveKilled(known.early, known.seen, seen) && !isBeingStopped(core, seen.name);
      return isHarmed ? { ...seen, isHarmedByCheck: true } : seen;
    }
    const one = known ?? begin(engine, core, seen, changed);
    watched.set(seen.name, one);
    // The list of ports may be half a minute old.
    if (seen.health === 'healthy' && one.seen.health === 'starting') void one.readPorts();
    one.seen = seen;
    endRefutedPass(core, one);
    return shown(one);
  }

  function marked(event: EngineEvent): EngineEvent {
    if (event.event === 'gone') forget(event.name);
    if (event.event === 'started' || event.event === 'changed')
      return { ...event, container: mark(event.container) };
    if (event.event !== 'inventory' && event.event !== 'down') return event;
    const names = new Set(event.event === 'down' ? [] : event.containers.map(({ name }) => name));
    for (const name of watched.keys()) if (!names.has(name)) forget(name);
    return event.event === 'down' ? event : { ...event, containers: event.containers.map(mark) };
  }

  return {
    ...engine,
    start(to) {
      report = to;
      engine.start((event) => to(marked(event)));
    },
    close() {
      stopProbing();
      for (const name of watched.keys()) forget(name);
      return engine.close();
    },
  };
}
