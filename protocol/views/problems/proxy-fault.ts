/** The proxy of a host is overloaded, does not run, or does not have the wanted configuration. */

import type { HostId } from '../../base/identity.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { overloadStrains } from '../../membership/verdict/condition.ts';
import { isEngineGone } from '../../membership/verdict/endpoints.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { hasVisitTimeouts, hostsTimingOutFor, overloadText } from '../../network/domains/visits.ts';
import type { ProblemCheck } from './finding.ts';

export const proxyOverloadProblem: ProblemCheck<HostId> = (state, host) => {
  if (!hasVisitTimeouts(state)) return null;
  const names = domainsOf(state)
    .map(({ name }) => name)
    .filter((name) => hostsTimingOutFor(state, name).includes(host));
  if (names.length === 0) return null;
  return {
    kind: 'proxy-fault',
    severity: 'critical',
    text: `requests for ${shortList(names, 3)} time out at the proxy of ${hostName(state, host)}`,
    cause: overloadText(state, host),
    done: null,
    command: shoalCommand('top'),
  };
};

export const proxyFaultProblem: ProblemCheck<HostId> = (state, host) => {
  if (!hostBody(state, host)?.proxyFails) return null;
  if (hostState(state, host) !== 'alive' || isEngineGone(state, host)) return null;
  const overload = overloadStrains(state, host).length > 0 ? `, and ${overloadText(state, host)}` : '';
  return {
    kind: 'proxy-fault',
    severity: 'critical',
    text: `the proxy of ${hostName(state, host)} has a problem${overload}`,
    cause: hostBody(state, host)?.proxyFault ?? null,
    done: `shoal keeps trying; until then this host may not serve ${
      shortList(
        domainsOf(state).map(({ name }) => name),
        5,
      ) || 'domains'
    }`,
    command: shoalCommand('domain', 'ls'),
  };
};
