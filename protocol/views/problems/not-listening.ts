/**
 * Tasks have long refused connections at the ports of their service. That is critical once it leaves a domain
 * dead (rule C32).
 */

import { shoalCommand } from '../../base/text/shell-word.ts';
import { unlistenedRoutePorts } from '../queries/closed-ports.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';
import { failingReleaseFixes } from './rollback-offer.ts';

export const notListeningProblem: ProblemCheck<ServiceReport> = (state, { service, info }) =>
  info.notListening === undefined
    ? null
    : {
        kind: 'not-listening',
        severity: unlistenedRoutePorts(state, service).some(({ isLasting }) => isLasting)
          ? 'critical'
          : 'warning',
        text: `${info.name} is running, but does not answer`,
        cause: info.notListening,
        done: null,
        ...failingReleaseFixes(state, service),
        command: shoalCommand('logs', info.name),
      };
