/** Wraps an engine, and masks the last line of each ended container, since a failure quotes it (rule C95). */

import type { EngineEvent, ObservedContainer } from '../../../protocol/base/engine.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { maskOfClaim } from '../../drivers/engine/masking.ts';
import type { Loop } from '../../loop/loop.ts';

/** `core.read` is null until the loop runs. */
export function withMaskedLastLines(engine: Engine, core: { read: Loop['read'] | null }): Engine {
  function masked(seen: ObservedContainer): ObservedContainer {
    const { lastLine, ...others } = seen;
    if (lastLine === undefined) return seen;
    const mask = core.read?.((state) => maskOfClaim(state, seen.claim));
    return mask ? { ...others, lastLine: mask(lastLine) } : others;
  }

  function maskedEvent(event: EngineEvent): EngineEvent {
    if ('container' in event) return { ...event, container: masked(event.container) };
    return event.event === 'inventory' ? { ...event, containers: event.containers.map(masked) } : event;
  }

  return { ...engine, start: (report) => engine.start((event) => report(maskedEvent(event))) };
}
