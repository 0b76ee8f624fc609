/** What the mesh remembers of trying its domains and sign-in services as a visitor would (rule E24). */

import type { State } from '../../base/state.ts';
import { flag, list, object, optional, text } from '../../base/wire/shape.ts';
import type { Rule } from '../../model/objects/types/access.ts';
import { type Remembered, readDuty } from '../../rows/records/duty.ts';

export type Ask = NonNullable<Rule['ask']>;

export const MAX_VISIT_FAULTS = 50;

const faultShape = object({ name: text(300), fault: text(800), isForAnyName: optional(flag) });
const shape = object({ faults: list(faultShape, MAX_VISIT_FAULTS) });
export type VisitMemory = ReturnType<typeof shape>;

export const VISIT: Remembered<VisitMemory> = { type: 'visit', shape };
export const FRONT_PAGE: Remembered<VisitMemory> = { type: 'front-page', shape };
/** Its faults are named by the id of their service. */
export const SERVER_ERRORS: Remembered<VisitMemory> = { type: 'server-errors', shape };
export const PAGES = { name: 'pages', id: '' } as const;

type Visited = 'domains' | 'sign-in' | 'pages';

function faultsOf(state: State, subject: Visited, name: string, duty = VISIT) {
  const memory = readDuty(state.table, duty, { name: subject, id: '' })?.memory;
  return memory?.faults.filter((one) => one.name === name) ?? [];
}

export const visitFault = (state: State, subject: Visited, name: string): string | null =>
  faultsOf(state, subject, name)[0]?.fault ?? null;

/** Says why visitors do not reach a domain, or why its application turns them away. */
export const domainVisitFault = (state: State, name: string): string | null =>
  visitFault(state, 'domains', name) ?? faultsOf(state, 'domains', name, FRONT_PAGE)[0]?.fault ?? null;

export const serverErrorOf = (state: State, serviceId: string): string | null =>
  faultsOf(state, PAGES.name, serviceId, SERVER_ERRORS)[0]?.fault ?? null;

/** A service that admits strangers only at some names may do so on purpose, and still protects the others. */
export const admitsEverybody = (state: State, ask: Ask): boolean =>
  ask.mustRefuse === true && faultsOf(state, 'sign-in', askText(ask)).some((one) => one.isForAnyName);

export const askText = ({ service, port, path }: Ask): string => `${service}:${port}${path}`;

/** Django, and with it Authentik, refuses a `Host` with `_`. */
export const askedHost = ({ service, port }: Ask): string => `${service.replaceAll('_', '-')}:${port}`;
