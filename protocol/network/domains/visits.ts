/** What the mesh remembers of trying its domains and sign-in services as a visitor would (rule E24). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { type Check, flag, list, object, optional, text } from '../../base/wire/shape.ts';
import { strainText } from '../../base/words/strain.ts';
import { overloadOf } from '../../membership/verdict/condition.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { Rule } from '../../model/objects/types/access.ts';
import { type Remembered, readDuty } from '../../rows/records/duty.ts';

export type Ask = NonNullable<Rule['ask']>;

export const MAX_VISIT_FAULTS = 50;

export const MAX_LATE_HOSTS = 10;

interface Fault {
  name: string;
  fault: string;
  isForAnyName: boolean | undefined;
  /** the hosts whose proxies did not answer in time, if nothing else went wrong */
  lateHosts?: HostId[] | undefined;
}

const faultShape: Check<Fault> = object({
  name: text(300),
  fault: text(800),
  isForAnyName: optional(flag),
  lateHosts: optional(list(text(40), MAX_LATE_HOSTS)),
});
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

/** Returns the hosts at which requests for a domain time out, if the strain of each one explains that. */
export function overloadedFor(state: State, name: string): HostId[] {
  const hosts = faultsOf(state, 'domains', name)[0]?.lateHosts ?? [];
  return hosts.every((host) => overloadOf(state, host).length > 0) ? hosts : [];
}

export const overloadText = (state: State, host: HostId): string =>
  `${hostName(state, host)} is ${strainText(overloadOf(state, host))}`;

/** Says why visitors do not reach a domain, or why its application turns them away. */
export function domainVisitFault(state: State, name: string): string | null {
  const [overloaded] = overloadedFor(state, name);
  if (overloaded) return `requests time out, and ${overloadText(state, overloaded)}`;
  return visitFault(state, 'domains', name) ?? faultsOf(state, 'domains', name, FRONT_PAGE)[0]?.fault ?? null;
}

export const serverErrorOf = (state: State, serviceId: string): string | null =>
  faultsOf(state, PAGES.name, serviceId, SERVER_ERRORS)[0]?.fault ?? null;

/** A service that admits strangers only at some names may do so on purpose, and still protects the others. */
export const admitsEverybody = (state: State, ask: Ask): boolean =>
  ask.mustRefuse === true && faultsOf(state, 'sign-in', askText(ask)).some((one) => one.isForAnyName);

export const askText = ({ service, port, path }: Ask): string => `${service}:${port}${path}`;

/** Django, and with it Authentik, refuses a `Host` with `_`. */
export const askedHost = ({ service, port }: Ask): string => `${service.replaceAll('_', '-')}:${port}`;
