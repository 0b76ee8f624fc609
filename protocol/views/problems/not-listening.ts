/** Tasks have long refused connections at the ports of their service. That is critical once it leaves a domain dead (rule C32). */

import { closedPorts } from '../queries/closed-ports.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';
import { releaseFixes } from './way-back.ts';

export const notListening: Check<ServiceReport> = (state, { service, info }) =>
  info.notListening === undefined
    ? null
    : {
        kind: 'not-listening',
        severity: closedPorts(state, service).some(({ isLasting }) => isLasting) ? 'critical' : 'warning',
        text: `${info.name} is running, but does not answer`,
        cause: info.notListening,
        done: null,
        ...releaseFixes(state, service),
        command: shoal('logs', info.name),
      };
