/**
 * A container without a health check meets `service_healthy` only once it has run for the default monitoring
 * period (rule C25). Each host measures that time by its own clock, and only for the services that others
 * wait for in this way.
 */

import { slotService } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { serviceIdOf } from '../../model/services/read.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { specifiedSlots } from '../slots/slots.ts';

/**
 * Notes when the running containers of the named service will count as healthy, and has it evaluated then.
 */
export function scheduleAssumedHealth(state: State, name: string): void {
  const service = state.services.get(serviceIdOf(state.table, name) ?? '');
  if (!service) return;
  const before = state.order.healthyAt.get(service.id);
  const times = new Map<string, Millis>();
  const claims = specifiedSlots(state, service).flatMap((slot) => entriesOf(state.table, 'claim', slot));
  for (const { body } of claims) {
    if (body.isChecked || body.finished || !isHealthy(body) || body.container === null) continue;
    const at = before?.get(body.container) ?? state.now + state.config.tunables.laterTaskMs;
    times.set(body.container, at);
    if (at <= state.now) continue;
    state.atRest.delete(service.id);
    scheduleEvaluation(state, service.id, at);
  }
  state.order.healthyAt.set(service.id, times);
}

/** Says of a healthy claim whether its health rests on a check, or on having run for long enough. */
export function isProvenHealthy({ order, now }: State, { row, body }: ClaimEntry): boolean {
  const at = order.healthyAt.get(slotService(row.id))?.get(body.container ?? '');
  return body.isChecked === true || (at !== undefined && at <= now);
}
