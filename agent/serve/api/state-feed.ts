/**
 * Follows the core's state for all clients of `GET /state` together. Without a client there is no timer and
 * no overview.
 */
import type { AnswerFreshness } from '../../../protocol/base/contract/api.ts';
import type { MeshState, StateStreamLine } from '../../../protocol/base/contract/state.ts';
import { diffMeshStates } from '../../../protocol/views/overview/change.ts';
import {
  EMPTY_OVERVIEW,
  type HostCompareMode,
  isOverviewStale,
  nextOverview,
} from '../../../protocol/views/overview/overview.ts';
import type { Loop } from '../../loop/loop.ts';
import type { ResponseStream } from '../requests/lines.ts';

const LOOK_MS = 40;
const BEAT_MS = 1_500;
/**
 * After a computation the feed pauses this many times as long, so that it takes at most a fifth of the
 * agent's time.
 */
const PAUSE_FACTOR = 4;

interface Frame {
  mesh: MeshState;
  freshness: AnswerFreshness;
}

interface Source {
  read: Loop['read'];
  /** null: this host has left its mesh */
  freshness(): AnswerFreshness | null;
}

export interface StateFeed {
  /**
   * Writes lines until the client is gone or the feed ends. A client that reads slowly gets several changes
   * as one.
   */
  follow(client: Pick<ResponseStream<StateStreamLine>, 'write' | 'gone'>): Promise<void>;
}

export function createStateFeed(source: Source): StateFeed {
  /** wakes each client that waits for a new frame */
  const clients = new Set<{ wake?: () => void }>();
  let [overview, beatAt] = [EMPTY_OVERVIEW, 0];
  let frame: Frame | Error | null = null;
  let timer: NodeJS.Timeout | undefined;

  const compute = (grain: HostCompareMode): void => {
    const before = overview.mesh;
    try {
      overview = source.read((state) => nextOverview(state, overview, grain));
      if (grain === 'facts' && !diffMeshStates(before, overview.mesh)) return;
      const freshness = source.freshness();
      frame = freshness && { mesh: overview.mesh, freshness };
    } catch (error) {
      // A fault in a query ends the streams. Thrown from the timer, it would end the agent.
      frame = error instanceof Error ? error : new Error(String(error));
    }
    for (const { wake } of clients) wake?.();
  };

  const look = (): void => {
    const from = performance.now();
    if (from >= beatAt) {
      beatAt = from + BEAT_MS;
      compute('loads');
    } else if (source.read((state) => isOverviewStale(state, overview))) compute('facts');
    timer = setTimeout(look, Math.max(LOOK_MS, PAUSE_FACTOR * (performance.now() - from)));
  };

  return {
    async follow({ write, gone }) {
      const client: { wake?: () => void } = {};
      gone.addEventListener('abort', () => client.wake?.());
      compute('exact');
      if (clients.size === 0) [beatAt, timer] = [performance.now() + BEAT_MS, setTimeout(look, LOOK_MS)];
      clients.add(client);
      try {
        for (let sent: Frame | undefined; frame && !gone.aborted;) {
          if (frame instanceof Error) throw frame;
          const before: Frame | undefined = sent;
          sent = frame;
          if (sent !== before) await write(lineOf(before, sent));
          else await new Promise<void>((resolve) => (client.wake = resolve));
        }
      } finally {
        clients.delete(client);
        if (clients.size === 0) {
          clearTimeout(timer);
          [overview, frame] = [EMPTY_OVERVIEW, null];
        }
      }
    },
  };
}

function lineOf(sent: Frame | undefined, { mesh, freshness }: Frame): StateStreamLine {
  if (!sent) return { snapshot: mesh, freshness };
  const change = diffMeshStates(sent.mesh, mesh);
  return change ? { change, freshness } : { freshness };
}
