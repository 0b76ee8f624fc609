/** The read-only socket has refused a request, and `:ro` is all that the service says about it (rule A3). */

import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostBody, hostName, presentHosts } from '../../membership/verdict/view.ts';
import { isDockerSocket, rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import { isRefusalOpen } from '../../reconcile/containers/refused-request.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

export const refusedRequestProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const mount = rawMountsOf(service.spec).find(isDockerSocket);
  if (mount?.Type !== 'bind') return null;
  for (const host of presentHosts(state)) {
    const refused = hostBody(state, host)?.refusedRequest;
    if (!refused?.services.includes(service.id) || !isRefusalOpen(state, refused)) continue;
    return {
      kind: 'socket-refused',
      severity: 'warning',
      text: `the socket that ${service.name} mounts on ${hostName(state, host)} has refused ${refused.request}`,
      cause: `the line \`${mount.Source}:${mount.Target}:ro\` makes it read-only`,
      done: null,
      command: shoalCommand('logs', service.name),
    };
  }
  return null;
};
