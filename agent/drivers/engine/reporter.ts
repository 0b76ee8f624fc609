import type { ClaimId, EngineEvent, ObservedContainer } from '../../../protocol/base/engine.ts';

/**
 * Puts events in order and drops duplicates. While an inventory is taken, all other events wait. Otherwise a
 * container that starts meanwhile would seem to be gone again.
 */
export interface EngineEventReporter {
  /** Lists all containers and reports them. It never uses a list that began before the call. */
  inventory(list: () => Promise<ObservedContainer[]>): Promise<void>;
  /** drops the inventory that is being made, because its connection is lost */
  abandonInventory(): void;
  started(container: ObservedContainer): void;
  /** reports the container if it differs from the last report */
  changed(container: ObservedContainer): void;
  gone(name: string, claim: ClaimId): void;
  /** whether the last report of that name says that this very container runs */
  runs(name: string, id: string): boolean;
  /** whether the last report of that name says that its health check has no verdict yet */
  isStarting(name: string): boolean;
  /** names the running containers with a kept anonymous volume that was empty in their last report */
  withEmptyVolume(): string[];
  /** reports that no container has this name, unless that is known */
  vanished(name: string): void;
  /** reports an event that is not about an existing container */
  tell(event: EngineEvent): void;
}

export function createEngineEventReporter(report: (event: EngineEvent) => void): EngineEventReporter {
  const told = new Map<string, { container: ObservedContainer; text: string }>();
  let held: (() => void)[] = [];
  let underWay: Promise<void> | null = null;
  let next: Promise<void> | null = null;
  let run = 0;

  const remember = (container: ObservedContainer) =>
    void told.set(container.name, { container, text: JSON.stringify(container) });
  const inOrder = (action: () => void) => {
    if (underWay) held.push(action);
    else action();
  };

  function finish(): void {
    const waiting = held;
    held = [];
    underWay = null;
    run += 1;
    for (const action of waiting) action();
  }

  async function take(list: () => Promise<ObservedContainer[]>): Promise<void> {
    const mine = run;
    try {
      const containers = await list();
      if (mine !== run) return;
      told.clear();
      for (const container of containers) remember(container);
      report({ event: 'inventory', containers });
    } finally {
      if (mine === run) finish();
    }
  }

  function inventory(list: () => Promise<ObservedContainer[]>): Promise<void> {
    if (!underWay) {
      underWay = take(list);
      return underWay;
    }
    next ??= underWay
      .catch(() => undefined)
      .then(() => {
        next = null;
        return inventory(list);
      });
    return next;
  }

  function change(container: ObservedContainer): void {
    if (told.get(container.name)?.text === JSON.stringify(container)) return;
    remember(container);
    report({ event: 'changed', container });
  }

  function gone(name: string, claim: ClaimId): void {
    // Another claim may have the name by now.
    if (told.get(name)?.container.claim === claim) told.delete(name);
    report({ event: 'gone', name, claim });
  }

  return {
    inventory,
    abandonInventory: finish,
    started: (container) =>
      inOrder(() => {
        report({ event: 'started', container });
        remember(container);
        // The container may have ended already. That is an event of its own.
        if (container.state !== 'running') report({ event: 'changed', container });
      }),
    changed: (container) => inOrder(() => change(container)),
    gone: (name, claim) => inOrder(() => gone(name, claim)),
    runs: (name, id) => {
      const last = told.get(name)?.container;
      return last?.id === id && last.state === 'running';
    },
    isStarting: (name) => told.get(name)?.container.health === 'starting',
    withEmptyVolume: () =>
      [...told].flatMap(([name, { container }]) =>
        container.state === 'running' &&
        container.unnamed?.some((one) => one.isKept && one.holds === 'nothing')
          ? name
          : [],
      ),
    vanished: (name) =>
      inOrder(() => {
        const last = told.get(name);
        if (last) gone(name, last.container.claim);
      }),
    tell: (event) => inOrder(() => report(event)),
  };
}
