// Runs the real Docker Compose on a host of a bed, and reads what became of its containers.
import { z } from 'zod';
import { type Bed, ok } from './bed.ts';
import { condaProgram } from './conda.ts';
import { type Availability, available } from './setup.ts';

export const COMPOSE = condaProgram('docker-compose', '5.5.1');

export async function composeAvailable(): Promise<Availability> {
  const found = available();
  return found.ok ? COMPOSE.fetch() : found;
}

export const compose = async (bed: Bed, index: number, cwd: string, ...args: string[]): Promise<string> =>
  ok(
    await bed.exec(index, [COMPOSE.path, ...args], { cwd, timeoutMs: 400_000 }),
    `docker compose ${args[0]}`,
  );

const inspected = z.array(
  z.object({
    Name: z.string(),
    State: z.object({ Running: z.boolean(), StartedAt: z.string(), FinishedAt: z.string() }),
    HostConfig: z.object({ RestartPolicy: z.object({ Name: z.string(), MaximumRetryCount: z.number() }) }),
  }),
);

export interface Life {
  running: boolean;
  /** `always`, `on-failure:3` */
  policy: string;
  /** Unix ms */
  startedAt: number;
  endedAt: number;
}

/** Describes the containers of a host that have all these labels, by their names. */
export async function livesOf(bed: Bed, index: number, ...labels: string[]): Promise<Record<string, Life>> {
  const filters = labels.map((label) => `--filter=label=${label}`);
  const ids = ok(await bed.docker(index, 'ps', '--all', '--quiet', ...filters))
    .split(/\s+/)
    .filter(Boolean);
  if (ids.length === 0) return {};
  // A container may be gone by now, and the command still prints the others.
  const found = inspected.parse(JSON.parse((await bed.docker(index, 'inspect', ...ids)).stdout));
  return Object.fromEntries(
    found.map(({ Name, State, HostConfig: { RestartPolicy } }) => [
      Name.slice(1),
      {
        running: State.Running,
        policy: [RestartPolicy.Name || 'no', RestartPolicy.MaximumRetryCount].filter(Boolean).join(':'),
        startedAt: Date.parse(State.StartedAt),
        endedAt: Date.parse(State.FinishedAt),
      },
    ]),
  );
}

export const projectOf = (bed: Bed, index: number, name: string): Promise<Record<string, Life>> =>
  livesOf(bed, index, `com.docker.compose.project=${name}`, 'com.docker.compose.oneoff');
