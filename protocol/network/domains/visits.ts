/** What the mesh remembers of trying its domains and sign-in services as a visitor would (rule E24). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { flag, list, object, optional, text, type Validator } from '../../base/wire/shape.ts';
import { strainText } from '../../base/words/strain.ts';
import { overloadStrains } from '../../membership/verdict/condition.ts';
import { hostName, hostState } from '../../membership/verdict/view.ts';
import type { StoredAccessRule } from '../../model/objects/types/access.ts';
import { type DutyMemorySpec, readDuty } from '../../rows/records/duty.ts';

export type AuthService = NonNullable<StoredAccessRule['ask']>;

export const MAX_TEST_VISIT_FAULTS = 50;

export const MAX_TIMED_OUT_HOSTS = 10;

interface Fault {
  name: string;
  fault: string;
  isForAnyName: boolean | undefined;
  /** the hosts whose proxies did not answer in time, if nothing else went wrong */
  lateHosts?: HostId[] | undefined;
}

const faultShape: Validator<Fault> = object({
  name: text(300),
  fault: text(800),
  isForAnyName: optional(flag),
  lateHosts: optional(list(text(40), MAX_TIMED_OUT_HOSTS)),
});
const shape = object({ faults: list(faultShape, MAX_TEST_VISIT_FAULTS) });
export type TestVisitMemory = ReturnType<typeof shape>;

export const TEST_VISIT_MEMORY: DutyMemorySpec<TestVisitMemory> = { type: 'visit', shape };

type Visited = 'domains' | 'sign-in';

const allFaults = (state: State, subject: Visited): Fault[] =>
  readDuty(state.table, TEST_VISIT_MEMORY, { name: subject, id: '' })?.memory?.faults ?? [];

const faultsOf = (state: State, subject: Visited, name: string): Fault[] =>
  allFaults(state, subject).filter((one) => one.name === name);

export const testVisitFault = (state: State, subject: Visited, name: string): string | null =>
  faultsOf(state, subject, name)[0]?.fault ?? null;

/**
 * Returns the hosts at which requests for a domain time out, if all of them are alive and nothing else went
 * wrong.
 */
export function hostsTimingOutFor(state: State, name: string): HostId[] {
  const hosts = faultsOf(state, 'domains', name)[0]?.lateHosts ?? [];
  return hosts.every((host) => hostState(state, host) === 'alive') ? hosts : [];
}

export function overloadText(state: State, host: HostId): string {
  const strain = overloadStrains(state, host);
  if (strain.length > 0) return `${hostName(state, host)} is ${strainText(strain)}`;
  return `${hostName(state, host)} may be overloaded, or a firewall may drop TCP 80 or 443`;
}

export const hasVisitTimeouts = (state: State): boolean =>
  allFaults(state, 'domains').some(({ lateHosts }) => lateHosts);

/** Says why visitors do not reach the proxies of a domain. */
export function domainUnreachableFault(state: State, name: string): string | null {
  const [overloaded] = hostsTimingOutFor(state, name);
  if (overloaded) return `requests time out, and ${overloadText(state, overloaded)}`;
  return testVisitFault(state, 'domains', name);
}

/**
 * True if the sign-in service admits strangers at every name. One that admits them only at some names may do
 * so on purpose, and still protects the others.
 */
export const authAdmitsEverybody = (state: State, ask: AuthService): boolean =>
  ask.mustRefuse === true && faultsOf(state, 'sign-in', authServiceText(ask)).some((one) => one.isForAnyName);

export const authServiceText = ({ service, port, path }: AuthService): string => `${service}:${port}${path}`;

/** Replaces `_` in the service's name, since Django, and with it Authentik, refuses a `Host` with `_`. */
export const authHostHeader = ({ service, port }: AuthService): string =>
  `${service.replaceAll('_', '-')}:${port}`;
