/**
 * Deploys a scheduled job, and asks for runs of it. Its ticks end within two minutes, so that the mesh can
 * come to rest.
 */

import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { JOB_TIMEOUT_LABEL, SCHEDULE_LABEL } from '../../protocol/base/formats/labels.ts';
import { randomBelow } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { virtualCalendar } from '../machine/calendar.ts';
import { TRUE_WALL_MS } from '../machine/clocks.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';
import { JOB_IMAGES } from './images.ts';

const NAME = 'report';
const VARIABLE = 'SHOAL_SCHEDULED_AT=';

/** Returns the time of the run that a container belongs to; undefined for containers of other services. */
export function scheduledAtOf(env: readonly string[]): Millis | undefined {
  const entry = env.find((one) => one.startsWith(VARIABLE));
  return entry === undefined ? undefined : Date.parse(entry.slice(VARIABLE.length));
}

export const jobSpec = (
  schedule: string,
  Image: string,
  { timeout = 3_600, ...over }: Partial<ServiceSpec> & { timeout?: number } = {},
): ServiceSpec => ({
  Name: NAME,
  Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
  ...over,
  TaskTemplate: {
    ...over.TaskTemplate,
    ContainerSpec: {
      ...over.TaskTemplate?.ContainerSpec,
      Image,
      Labels: { [SCHEDULE_LABEL]: schedule, [JOB_TIMEOUT_LABEL]: String(timeout) },
    },
  },
});

export const deployJob = commanding('deploy-job', ({ world }, random) => {
  const minutes = (TRUE_WALL_MS + world.now) / 60_000;
  const [minute, hour] = [Math.floor(minutes % 60), Math.floor((minutes / 60) % 24)];
  const schedule = `*/${pick(random, [5, 10, 20])} ${minute}-${Math.min(59, minute + 1)} ${hour} * * *`;
  const tasks = { MaxConcurrent: 1 + randomBelow(random, 2), TotalCompletions: pick(random, [1, 1, 3]) };
  const Mode = randomBelow(random, 5) === 0 ? { GlobalJob: {} } : { ReplicatedJob: tasks };
  const spec = jobSpec(schedule, pick(random, Object.keys(JOB_IMAGES)), { Mode, timeout: 15 });
  return { command: 'deploy', stack: null, services: [spec] };
});

export const runJob = commanding('run-job', () => ({ command: 'runJob', service: NAME }));

const LAST_TICK_MS = 120_000;

/** Returns the time until the last tick of the jobs that live hosts know. */
export function untilLastTickMs(mesh: Mesh): Millis {
  const now = TRUE_WALL_MS + mesh.world.now;
  const schedules = alive(mesh).flatMap((host) =>
    [...stateOf(host).services.values()].flatMap(({ schedule }) => schedule ?? []),
  );
  let last = now;
  for (const { expression, zone } of schedules) {
    const after = (time: Millis): Millis => virtualCalendar.next(expression, zone, time) ?? Infinity;
    for (let tick = after(last); tick < now + LAST_TICK_MS; tick = after(tick)) last = tick;
  }
  return last - now;
}
