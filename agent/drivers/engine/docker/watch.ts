import type { EngineInfo } from '../../../../protocol/base/engine.ts';
import { msUntilNextPeriod } from '../../../../protocol/base/time.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { createBackoff, delay } from '../../../base/waiting.ts';
import type { ContainerOwner } from '../owner.ts';
import type { EngineTiming } from '../timing.ts';
import type { DockerApi } from './connection.ts';
import { type DockerEvent, openDockerEvents } from './events.ts';
import { readEngineInfo } from './info.ts';
import { assertEngineAnswers } from './leaving.ts';

/** Called in this order: `up`, `inventory`, events, `down`. `down` is repeated for each new reason. */
export interface DockerWatchHooks {
  up(info: EngineInfo): void;
  down(reason: string): void;
  /** reports all containers again; rejects if the engine does not answer */
  inventory(): Promise<void>;
  /** rejects if the engine that was reported as `up` is shutting down or has restarted */
  expectStaying(): Promise<void>;
  event(event: DockerEvent): void;
}

/** Keeps a connection to the engine until `closing` aborts. */
export async function watchDocker(
  connection: DockerApi,
  owner: ContainerOwner,
  hooks: DockerWatchHooks,
  timing: EngineTiming,
  closing: AbortSignal,
): Promise<void> {
  const pause = createBackoff(timing.reconnectFirstMs, timing.reconnectCeilingMs);
  let told = '';
  const up = (info: EngineInfo) => {
    told = '';
    pause.reset();
    hooks.up(info);
  };
  while (!closing.aborted) {
    const reason = await session(connection, owner, { ...hooks, up }, timing, closing);
    if (closing.aborted) return;
    // Report each new reason: a broken call gives a vague reason, and the next call finds no engine and gives
    // a clear reason.
    if (reason !== told) hooks.down(reason);
    told = reason;
    await delay(pause.next(), closing);
  }
}

/** Runs from `up` to the outage, and returns its reason. The end of an event stream alone is no outage. */
async function session(
  connection: DockerApi,
  owner: ContainerOwner,
  hooks: DockerWatchHooks,
  timing: EngineTiming,
  closing: AbortSignal,
): Promise<string> {
  const pause = createBackoff(timing.reconnectFirstMs, timing.reconnectCeilingMs);
  const meet = async (): Promise<EngineInfo> => {
    await assertEngineAnswers(connection, timing);
    return readEngineInfo(connection, timing.callMs);
  };
  try {
    const info = await meet();
    if (closing.aborted) return '';
    hooks.up(info);
    while (!closing.aborted) {
      await follow(connection, owner, hooks, timing, closing);
      // Pause a moment even here, because the stream may end at once again and again.
      await delay(pause.next(), closing);
      const again = await meet();
      if (again.startId !== info.startId) return 'the engine was restarted';
    }
    return '';
  } catch (err) {
    return oneLineOf(err);
  }
}

/**
 * Follows events until their stream ends. Rejects if the engine is shutting down, or does not answer a ping
 * or a list.
 */
async function follow(
  connection: DockerApi,
  owner: ContainerOwner,
  hooks: DockerWatchHooks,
  timing: EngineTiming,
  closing: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const end = () => over.abort();
  closing.addEventListener('abort', end, { once: true });
  try {
    // Open the stream before asking for the list, so that no event falls between them.
    const events = await openDockerEvents(connection, owner, timing.callMs, over.signal);
    const reading = readEvents(events, hooks);
    const failing = Promise.all([
      keepAsking(connection, timing, over.signal),
      audit(hooks, timing, over.signal),
    ]);
    await Promise.race([reading, failing]);
  } finally {
    end();
    closing.removeEventListener('abort', end);
  }
}

/**
 * Passes events on. A container may have exited or turned unhealthy only because the engine is shutting down.
 * In that case the event is dropped, and the next engine's inventory reports the container.
 */
async function readEvents(events: AsyncIterable<DockerEvent[]>, hooks: DockerWatchHooks): Promise<void> {
  for await (const together of events) {
    if (together.some(({ action }) => !['start', 'kill', 'exec_die'].includes(action)))
      await hooks.expectStaying();
    for (const event of together) hooks.event(event);
  }
}

async function keepAsking(connection: DockerApi, timing: EngineTiming, over: AbortSignal): Promise<void> {
  while (!over.aborted) {
    await delay(msUntilNextPeriod(Date.now(), timing.pingEveryMs), over);
    if (over.aborted) return;
    await assertEngineAnswers(connection, timing);
  }
}

async function audit(hooks: DockerWatchHooks, timing: EngineTiming, over: AbortSignal): Promise<void> {
  while (!over.aborted) {
    await hooks.inventory();
    await delay(timing.auditMs, over);
  }
}
