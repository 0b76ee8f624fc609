/** Shows that the data of a service outlives its containers. */
import { shoalOn } from './command.ts';
import type { Run } from './run.ts';
import { COUNTER, fetchTask, type Reply, resolveTasks } from './service.ts';
import { until } from './wait.ts';

const VISITS = 3;
const COUNTER_SERVE_MS = 30_000;

/** Visits the counter, gives its task a new container, and visits it again. Throws if the count has not gone on. */
export const checkCountPersists = async (run: Run, signal: AbortSignal): Promise<string> => {
  let before = 0;
  for (let visit = 0; visit < VISITS; visit++) before = (await visitCounter(run, signal)).visit;
  await shoalOn(run, ['restart', 'demo_counter']);
  const { task, host, visit: after } = await visitCounter(run, signal);
  if (after !== before + 1)
    throw new Error(`${task} counted ${before} visits, and ${after} after its restart`);
  return `${task} on ${host} counted ${before} visits; its new container found them in the volume and counts ${after}`;
};

const visitCounter = (run: Run, signal: AbortSignal): Promise<Required<Reply>> =>
  until('the counter answers over HTTP', COUNTER_SERVE_MS, signal, async () => {
    const [endpoint] = await resolveTasks(run.hosts[0]?.dnsPort ?? 0, COUNTER);
    const reply = endpoint && (await fetchTask(endpoint));
    return reply?.visit === undefined ? undefined : { ...reply, visit: reply.visit };
  });
