/** Tasks without a check run, and have long refused connections at the ports of their service (rule C32). */
import type { ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';

export const notListening: Check<ServiceReport> = (_state, { info }) =>
  info.notListening === undefined
    ? null
    : {
        kind: 'not-listening',
        severity: 'warning',
        text: `${info.name} runs, but does not answer`,
        cause: info.notListening,
        done: null,
        command: shoal('logs', info.name),
      };
