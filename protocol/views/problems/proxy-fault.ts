/** The proxy of a host does not run, or not with the wanted configuration. */

import type { HostId } from '../../base/identity.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { isEngineGone } from '../../membership/verdict/endpoints.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { type Check, shoal } from './finding.ts';

export const proxyFault: Check<HostId> = (state, host) => {
  if (!hostBody(state, host)?.proxyFails) return null;
  if (hostState(state, host) !== 'alive' || isEngineGone(state, host)) return null;
  return {
    kind: 'proxy-fault',
    severity: 'critical',
    text: `the proxy of ${hostName(state, host)} has a problem`,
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
