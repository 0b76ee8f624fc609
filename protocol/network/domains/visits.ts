/** What the mesh remembers of trying its domains and sign-in services as a visitor would (rule E24). */

import type { State } from '../../base/state.ts';
import { list, object, text } from '../../base/wire/shape.ts';
import type { Rule } from '../../model/objects/types/access.ts';
import { type Remembered, readDuty } from '../../rows/records/duty.ts';

export type Ask = NonNullable<Rule['ask']>;

export const MAX_VISIT_FAULTS = 50;

const shape = object({ faults: list(object({ name: text(300), fault: text(800) }), MAX_VISIT_FAULTS) });
export type VisitMemory = ReturnType<typeof shape>;

export const VISIT: Remembered<VisitMemory> = { type: 'visit', shape };

export function visitFault(state: State, subject: 'domains' | 'sign-in', name: string): string | null {
  const memory = readDuty(state.table, VISIT, { name: subject, id: '' })?.memory;
  return memory?.faults.find((one) => one.name === name)?.fault ?? null;
}

export const askText = ({ service, port, path }: Ask): string => `${service}:${port}${path}`;

/** Django, and with it Authentik, refuses a `Host` with `_`. */
export const askedHost = ({ service, port }: Ask): string => `${service.replaceAll('_', '-')}:${port}`;
