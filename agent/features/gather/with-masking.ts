/**
 * Wraps an engine, and masks and shortens what a failure quotes: the last line of an ended container, the
 * output of a failed health check, and the error of a start (rule C95).
 */

import type { EngineEvent, ObservedContainer } from '../../../protocol/base/engine.ts';
import { oneLine } from '../../base/system/error-text.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { maskStartError, storedLineMask } from '../../drivers/engine/masking.ts';
import type { Loop } from '../../loop/loop.ts';

/** `core.read` is null until the loop runs. */
export function withMaskedLastLines(engine: Engine, core: { read: Loop['read'] | null }): Engine {
  function masked(seen: ObservedContainer): ObservedContainer {
    const { lastLine, probe, ...others } = seen;
    if (lastLine === undefined && probe === undefined) return seen;
    const mask = core.read?.((state) => storedLineMask(state, seen.claim));
    if (!mask) return others;
    return {
      ...others,
      ...(lastLine !== undefined && { lastLine: oneLine(mask(lastLine)) }),
      ...(probe !== undefined && { probe: oneLine(mask(probe)) }),
    };
  }

  function maskedEvent(event: EngineEvent): EngineEvent {
    if (event.event === 'startFailed' && !event.isBlocked) {
      const reason = core.read?.((state) => maskStartError(state, event.claim, event.reason));
      return { ...event, reason: oneLine(reason ?? event.reason) };
    }
    if ('container' in event) return { ...event, container: masked(event.container) };
    return event.event === 'inventory' ? { ...event, containers: event.containers.map(masked) } : event;
  }

  return { ...engine, start: (report) => engine.start((event) => report(maskedEvent(event))) };
}
