/** Wraps an engine, and adds to its reports what the agent itself finds out about running containers (rules C31, C32, C57). */
import type { EngineEvent, ObservedContainer } from '../../../protocol/base/engine.ts';
import { checkedOf } from '../../../protocol/views/queries/checks.ts';
import { type FirstVisit, firstVisitOf } from '../../../protocol/views/queries/first-visit.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { Loop } from '../../loop/loop.ts';
import { visitUntilWell } from './first-visit.ts';
import { type Ports, watchPorts } from './ports.ts';
import { type Finding, type Subject, watchOf } from './watches.ts';

interface Visit {
  beginIfReady(): void;
  hasBegun?: true;
  fault?: string;
}

interface Watched {
  /** the engine's own last report */
  seen: ObservedContainer;
  found: Finding;
  listening?: Ports;
  /** present until the container of a new version has passed its first visit */
  visit?: Visit;
  stop: AbortController;
}

/** A container with two checks is as well as the worse one says. */
const RANKS = ['none', 'healthy', 'starting', 'unhealthy'];

function withFindings({ seen, found, listening }: Watched): ObservedContainer {
  const isOutranked = found.health && RANKS.indexOf(found.health) < RANKS.indexOf(seen.health);
  return { ...seen, ...(!isOutranked && found), ...(listening && { listening }) };
}

/** A container does not look ready before it has passed its first visit, which begins here. */
function shown(one: Watched): ObservedContainer {
  one.visit?.beginIfReady();
  const container = withFindings(one);
  if (!one.visit?.hasBegun) return container;
  if (one.visit.fault) return { ...container, health: 'unhealthy', probe: one.visit.fault };
  if (container.health === 'none') return { ...container, listening: [] };
  return container.health === 'healthy' ? { ...container, health: 'starting' } : container;
}

function planVisit(one: Watched, read: () => FirstVisit | null, changed: () => void): void {
  const planned = read();
  if (!planned) return;
  const ports = [...planned.pages, ...planned.signIns.map(({ ask }) => ask)].map(({ port }) => port);
  const visit: Visit = {
    beginIfReady() {
      const { health, listening = [] } = withFindings(one);
      const isReady =
        health === 'none' ? ports.every((port) => listening.includes(port)) : health === 'healthy';
      if (visit.hasBegun || !isReady) return;
      // A container without a check may have been accepted before it opened these ports.
      if (!read()) return;
      visit.hasBegun = true;
      void visitUntilWell(read, one.stop.signal, (fault) => {
        one.visit = fault === null ? undefined : { ...visit, fault };
        changed();
      });
    },
  };
  one.visit = visit;
}

/** `core.read` is null until the loop runs. */
export function withChecks(engine: Engine, core: { read: Loop['read'] | null }): Engine {
  const watched = new Map<string, Watched>();
  let report: (event: EngineEvent) => void = () => undefined;

  function forget(name: string): void {
    watched.get(name)?.stop.abort();
    watched.delete(name);
  }

  function begin(seen: ObservedContainer): Watched {
    const one: Watched = { seen, found: {}, stop: new AbortController() };
    const subject: Subject = {
      container: seen,
      checked: () => core.read?.((state) => checkedOf(state, one.seen)) ?? null,
      isPaused: () => one.seen.isPaused === true || engine.isFrozen?.(seen.id) === true,
      signal: one.stop.signal,
      tell(found) {
        if (one.stop.signal.aborted) return;
        one.found = found;
        report({ event: 'changed', container: shown(one) });
      },
    };
    one.found = watchOf(subject);
    const readVisit = () => core.read?.((state) => firstVisitOf(state, one.seen)) ?? null;
    planVisit(one, readVisit, () => report({ event: 'changed', container: shown(one) }));
    if (engine.listening) {
      one.listening = subject.checked()?.listened ?? [];
      void watchPorts(subject, engine.listening, one.listening, (ports) => {
        one.listening = ports;
        report({ event: 'changed', container: shown(one) });
      });
    }
    watched.set(seen.name, one);
    return one;
  }

  function mark(seen: ObservedContainer): ObservedContainer {
    if (watched.get(seen.name)?.seen.id !== seen.id || seen.state !== 'running') forget(seen.name);
    if (seen.state !== 'running') return seen;
    return shown(Object.assign(watched.get(seen.name) ?? begin(seen), { seen }));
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
      for (const name of watched.keys()) forget(name);
      return engine.close();
    },
  };
}
