/** A service runs, but no live host opens one of its ports to outside clients (rule E1). */

import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { ingressPortsOf } from '../../model/services/parts.ts';
import { portKey } from '../../model/services/published.ts';
import { hostOpensPort } from '../../network/overlay/port-hosts.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

export const closedPortProblem: ProblemCheck<ServiceReport> = (state, { service, info }) => {
  if (info.running === 0) return null;
  const { name, spec } = service;
  const closed = ingressPortsOf(spec).filter(
    (port) => !liveHosts(state).some((host) => hostOpensPort(state, host, spec, port)),
  );
  if (closed.length === 0) return null;
  return {
    kind: 'port-closed',
    severity: 'critical',
    text: `${name} is running, but no live host opens port ${shortList(closed.map(portKey))}`,
    cause: 'without `mode: ingress`, a port opens only on the hosts that its constraints and site allow',
    done: null,
    command: shoalCommand('host', 'ls'),
  };
};
