import { HOST_ID_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { ContainerOwner } from '../owner.ts';
import type { DockerApi } from './connection.ts';

/** An event about a container that has our host label. */
export interface DockerEvent {
  action: string;
  id: string;
  name: string;
  /** only for `kill`: the number of the signal */
  signal?: number;
}

/**
 * A pause is listed because it makes a container with a health check unhealthy, and Docker reports that in no
 * other way. Nor does it report a failed check of a starting container, except as the end of a command.
 */
const ACTIONS = [
  'start',
  'kill',
  'die',
  'destroy',
  'health_status',
  'oom',
  'pause',
  'unpause',
  'rename',
  'exec_die',
];

/**
 * Opens the engine's event stream. After the stream ends, events may be missing. Events that arrived since
 * the last read are yielded as one batch; unreadable lines are skipped.
 */
export async function openDockerEvents(
  connection: DockerApi,
  owner: ContainerOwner,
  callMs: number,
  signal: AbortSignal,
): Promise<AsyncIterable<DockerEvent[]>> {
  const filters = { type: ['container'], label: [`${HOST_ID_LABEL}=${owner.host}`], event: ACTIONS };
  return parsed(
    await connection.open('open its event stream', callMs, signal, (docker) =>
      docker.getEvents({ filters: JSON.stringify(filters) }),
    ),
  );
}

async function* parsed(stream: AsyncIterable<unknown>): AsyncIterable<DockerEvent[]> {
  let rest = '';
  for await (const chunk of untilItBreaks(stream)) {
    const lines = (rest + String(chunk)).split('\n');
    rest = lines.pop() ?? '';
    yield lines.map(parseDockerEvent).filter((event) => event !== null);
  }
}

/** Ends without an error when the stream breaks. The next call shows whether the engine is down. */
async function* untilItBreaks(stream: AsyncIterable<unknown>): AsyncIterable<unknown> {
  try {
    yield* stream;
  } catch {
    return;
  }
}

/**
 * Parses a line: the action is "die" or "health_status: healthy", and the name is one of the actor's
 * attributes. Leaves out commands that have succeeded, since each health check is one.
 */
export function parseDockerEvent(line: string): DockerEvent | null {
  try {
    const event: {
      Action?: unknown;
      Actor?: { ID?: unknown; Attributes?: { name?: unknown; signal?: unknown; exitCode?: unknown } };
    } = JSON.parse(line);
    const { Action, Actor } = event;
    const name = Actor?.Attributes?.name;
    if (typeof Action !== 'string' || typeof Actor?.ID !== 'string' || typeof name !== 'string') return null;
    if (Action === 'exec_die' && Actor.Attributes?.exitCode === '0') return null;
    if (Action === 'kill')
      return { action: Action, id: Actor.ID, name, signal: Number(Actor.Attributes?.signal) };
    return { action: Action.split(':')[0] ?? Action, id: Actor.ID, name };
  } catch {
    return null;
  }
}
