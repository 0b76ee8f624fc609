/** The proxy of a host is overloaded, does not run, or does not have the wanted configuration. */

import type { HostId } from '../../base/identity.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { overloadOf } from '../../membership/verdict/condition.ts';
import { isEngineGone } from '../../membership/verdict/endpoints.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { hasTimeouts, overloadedFor, overloadText } from '../../network/domains/visits.ts';
import { type Check, shoal } from './finding.ts';

export const proxyOverloaded: Check<HostId> = (state, host) => {
  if (!hasTimeouts(state)) return null;
  const names = domainsOf(state)
    .map(({ name }) => name)
    .filter((name) => overloadedFor(state, name).includes(host));
  if (names.length === 0) return null;
  return {
    kind: 'proxy-fault',
    severity: 'critical',
    text: `requests for ${fewOf(names, 3)} time out at the proxy of ${hostName(state, host)}`,
    cause: overloadText(state, host),
    done: null,
    command: shoal('top'),
  };
};

export const proxyFault: Check<HostId> = (state, host) => {
  if (!hostBody(state, host)?.proxyFails) return null;
  if (hostState(state, host) !== 'alive' || isEngineGone(state, host)) return null;
  const overload = overloadOf(state, host).length > 0 ? `, and ${overloadText(state, host)}` : '';
  return {
    kind: 'proxy-fault',
    severity: 'critical',
    text: `the proxy of ${hostName(state, host)} has a problem${overload}`,
    cause: hostBody(state, host)?.proxyFault ?? null,
    done: `shoal keeps trying; until then this host may not serve ${
      fewOf(
        domainsOf(state).map(({ name }) => name),
        5,
      ) || 'domains'
    }`,
    command: shoal('domain', 'ls'),
  };
};
