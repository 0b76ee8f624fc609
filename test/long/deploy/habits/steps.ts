/** Reads what observe.sh reports of a script. */
import { parse } from 'yaml';

/**
 * A command has `exit`, `output` and `explained`. A service has the others, with one word for each container:
 * `running` (yes), `started` (new, or again), `files` (current or outdated) and `volume` (kept or empty).
 * It has `overlap` if more of its containers ran during the command than before and after it.
 */
export type Fact = 'exit' | 'output' | 'explained' | 'running' | 'started' | 'overlap' | 'files' | 'volume';

/** The keys of a service in compose.yaml that the differences depend on. */
export interface Definition {
  labels?: { ends?: string };
  ports?: string[];
  volumes?: string[];
}

export interface Step {
  verb: string;
  command: string;
  services: Record<string, Definition>;
  /** `service` is empty for a fact of the command */
  facts: { service: string; fact: Fact; value: string }[];
}

export const factOf = (step: Step | undefined, fact: Fact, service = ''): string =>
  (step?.facts ?? [])
    .filter((one) => one.fact === fact && one.service === service)
    .map(({ value }) => value)
    .sort()
    .join(' ');

/**
 * `events` are those of one service in one step. `isRunning` has its containers so far, and is brought up to
 * date.
 */
function addEvents(step: Step, service: string, events: string[][], isRunning: Map<string, boolean>): void {
  const count = (): number => [...isRunning.values()].filter(Boolean).length;
  const before = count();
  let most = before;
  for (const [, , action, id = ''] of events) {
    if (action === 'start')
      step.facts.push({ service, fact: 'started', value: isRunning.has(id) ? 'again' : 'new' });
    isRunning.set(id, action === 'start');
    most = Math.max(most, count());
  }
  if (most > Math.max(1, before, count())) step.facts.push({ service, fact: 'overlap', value: 'yes' });
}

export function readSteps(report: string): Step[] {
  const containers: Record<string, Map<string, boolean>> = {};
  const [, ...blocks] = report.split(/^step\t/m);
  return blocks.map((block) => {
    const [head = [], ...lines] = block.split('\n').map((line) => line.split('\t'));
    const [verb = '', command = '', file = ''] = head;
    const services = parse(atob(file), { merge: true })?.services ?? {};
    const facts = lines
      .filter(([kind]) => kind === 'fact')
      .map(([, service = '', fact, ...value]) => ({
        service,
        fact: fact as Fact,
        value: value.join('\t').trim(),
      }));
    const step = { verb, command, services, facts };
    const events = lines.filter(([kind]) => kind === 'event');
    for (const [service, own] of Map.groupBy(events, ([, name = '']) => name)) {
      containers[service] ??= new Map();
      addEvents(step, service, own, containers[service]);
    }
    return step;
  });
}
