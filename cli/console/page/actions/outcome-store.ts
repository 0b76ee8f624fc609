/**
 * Remembers the latest change that this tab has made to each service and stack, also through a reload. How
 * far a change is always comes from the mesh, and its result is shown only while the mesh agrees with it.
 */
import { signal } from '@preact/signals';
import type { DeployResult, ServiceInfo, TaskInfo } from '../../../../protocol/base/contract/api.ts';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import type { failedOutputRequests } from '../../../../protocol/base/wait/failed-output.ts';
import type { WaitScope } from '../../../../protocol/base/wait/scope.ts';
import type { WaitLimits } from '../../../../protocol/base/wait/waiting.ts';

export interface Change {
  /** such as "Scale web to 5" */
  title: string;
  /** remarks of the agent */
  notes: string[];
  results: DeployResult[];
  scope: WaitLimits & WaitScope;
  leastVersion?: number;
  /** `sent`: how many of the tasks have been asked to restart */
  restart?: { tasks: readonly TaskInfo[]; sent: number };
}

export interface Outcome {
  change: Change;
  /** `late`: the wait has timed out, and the hosts keep trying */
  state: 'waiting' | 'done' | 'failed' | 'late';
  lines: string[];
  notes: string[];
  /** the requests for the last lines of the containers that have failed */
  requests: ReturnType<typeof failedOutputRequests>;
  /** what the result rests on, by the id of each service */
  facts: [id: string, facts: string][];
  at: number;
}

const KEY = 'shoal-console-changes';
/** A page that loads later than this is no reload, so it sends no further restart. */
const RELOAD_MS = 120_000;

const stored: [string, Outcome][] = tryOr([], () => JSON.parse(sessionStorage.getItem(KEY) ?? '[]'));

/** By the service's id, or by `stack:NAME`. */
export const outcomes = signal<ReadonlyMap<string, Outcome>>(
  new Map(stored.filter(([, { state }]) => state !== 'waiting')),
);

/** Lists the changes that were under way when the page was reloaded. */
export const keptChanges = (): [string, Change][] =>
  stored
    .filter(([, { state, at }]) => state === 'waiting' && Date.now() - at < RELOAD_MS)
    .map(([id, { change }]) => [id, change]);

function store(next: ReadonlyMap<string, Outcome>): void {
  outcomes.value = next;
  tryOr(undefined, () => sessionStorage.setItem(KEY, JSON.stringify([...next])));
}

export const dismiss = (id: string): void =>
  store(new Map([...outcomes.value].filter(([other]) => other !== id)));

/** A failure holds until the next command, since the hosts go on to undo it. Other results count tasks. */
function factsOf(state: Outcome['state'], { release, stopped, running, desired }: ServiceInfo): string {
  const tasks = state === 'done' ? [running, desired] : state === 'late' && running >= desired;
  return JSON.stringify([release, stopped !== undefined, tasks]);
}

export const isStillTrue = ({ state, facts }: Outcome, services: readonly ServiceInfo[]): boolean =>
  facts.every(([id, then]) => services.some((one) => one.id === id && factsOf(state, one) === then));

/** Returns false once the change was dismissed or replaced by a later one. */
export type Show = (
  state: Outcome['state'],
  lines: string[],
  more?: Partial<Pick<Outcome, 'notes' | 'requests'>> & { seen?: readonly ServiceInfo[] | undefined },
) => boolean;

/** Shows a new change, and returns the function that updates it. */
export function track(id: string, change: Change): Show {
  const put: Show = (state, lines, { notes = [], requests = [], seen = [] } = {}) => {
    const facts = seen.map((one): [string, string] => [one.id, factsOf(state, one)]);
    const outcome = {
      change,
      state,
      lines,
      notes: [...change.notes, ...notes],
      requests,
      facts,
      at: Date.now(),
    };
    store(new Map(outcomes.value).set(id, outcome));
    return true;
  };
  put('waiting', []);
  return (...given) => outcomes.value.get(id)?.change === change && put(...given);
}
