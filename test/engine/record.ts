import type { Engine } from '../../agent/drivers/engine/engine.ts';
import type { EngineEvent, ObservedContainer } from '../../protocol/base/engine.ts';

/** Collects what an engine reports, and waits for it with a deadline. */
export interface Recorder {
  events: EngineEvent[];
  /** returns the first event from `from` on that fits; fails with the events that came instead */
  until<E extends EngineEvent>(
    what: string,
    fits: (event: EngineEvent) => event is E,
    options?: { from?: number; ms?: number },
  ): Promise<E>;
  /** position for `from`: only events after this call */
  mark(): number;
}

export function record(engine: Engine): Recorder {
  const events: EngineEvent[] = [];
  let waiting: (() => void)[] = [];
  engine.start((event) => {
    events.push(event);
    const awake = waiting;
    waiting = [];
    for (const wake of awake) wake();
  });

  async function until<E extends EngineEvent>(
    what: string,
    fits: (event: EngineEvent) => event is E,
    { from = 0, ms = 180_000 }: { from?: number; ms?: number } = {},
  ): Promise<E> {
    const deadline = performance.now() + ms;
    for (;;) {
      const found = events.slice(from).find(fits);
      if (found) return found;
      const left = deadline - performance.now();
      if (left <= 0)
        throw new Error(`no ${what} in ${ms} ms; there came ${JSON.stringify(events.slice(from))}`);
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, left);
        waiting.push(() => {
          clearTimeout(timer);
          resolve();
        });
      });
    }
  }

  return { events, until, mark: () => events.length };
}

/**
 * Returns a filter that counts repeated reports of one outage as one. Each new reason reports it again, and
 * which call meets it first is a race.
 */
export function outagesOnce(): (event: EngineEvent) => boolean {
  let isOut = false;
  return ({ event }) => {
    const isAgain = isOut && event === 'down';
    if (event === 'down' || event === 'up') isOut = event === 'down';
    return !isAgain;
  };
}

type Of<K extends EngineEvent['event']> = Extract<EngineEvent, { event: K }>;

export const isUp = (event: EngineEvent): event is Of<'up'> => event.event === 'up';
export const isDown = (event: EngineEvent): event is Of<'down'> => event.event === 'down';
export const isInventory = (event: EngineEvent): event is Of<'inventory'> => event.event === 'inventory';
export const isPulled = (event: EngineEvent): event is Of<'pulled'> => event.event === 'pulled';
export const isPullFailed = (event: EngineEvent): event is Of<'pullFailed'> => event.event === 'pullFailed';

export const started =
  (name: string) =>
  (event: EngineEvent): event is Of<'started'> =>
    event.event === 'started' && event.container.name === name;

export const startFailed =
  (claim: string) =>
  (event: EngineEvent): event is Of<'startFailed'> =>
    event.event === 'startFailed' && event.claim === claim;

export const gone =
  (name: string) =>
  (event: EngineEvent): event is Of<'gone'> =>
    event.event === 'gone' && event.name === name;

export const changed =
  (name: string, expected: Partial<ObservedContainer>) =>
  (event: EngineEvent): event is Of<'changed'> =>
    event.event === 'changed' && event.container.name === name && agrees(event.container, expected);

/**
 * Also fits the event of the start: on a busy machine the container may have changed before it is looked at.
 */
export const shown =
  (name: string, expected: Partial<ObservedContainer>) =>
  (event: EngineEvent): event is Of<'started'> | Of<'changed'> =>
    (event.event === 'started' || event.event === 'changed') &&
    event.container.name === name &&
    agrees(event.container, expected);

function agrees(container: ObservedContainer, expected: Partial<ObservedContainer>): boolean {
  return Object.entries(expected).every(([key, value]) => Reflect.get(container, key) === value);
}
