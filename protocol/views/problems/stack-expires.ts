/**
 * A stack expires within a day (rule A9). Its first service has the problem. A stack that lives no longer
 * than a day has none.
 */

import { shoalCommand } from '../../base/text/shell-word.ts';
import { loadObject } from '../../model/objects/store.ts';
import { stackVolumesAndExpiryType } from '../../model/objects/types/stack-volumes.ts';
import { scheduleNow } from '../../model/schedules/ticks.ts';
import { stackServices } from '../../model/services/find.ts';
import { utcMinuteText } from '../queries/domains.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

export const EXPIRY_NOTICE_MS = 86_400_000;

export const stackExpiresProblem: ProblemCheck<ServiceReport> = (state, { service: { stack, id } }) => {
  const expiry = stack === null ? null : loadObject(state, stackVolumesAndExpiryType, stack)?.expiry;
  if (
    stack === null ||
    !expiry ||
    expiry.forMs <= EXPIRY_NOTICE_MS ||
    scheduleNow(state) < expiry.at - EXPIRY_NOTICE_MS
  )
    return null;
  if (stackServices(state, stack)[0]?.id !== id) return null;
  return {
    kind: 'stack-expires',
    severity: 'warning',
    text: `the stack ${stack} expires on ${utcMinuteText(expiry.at)}`,
    cause: 'it was deployed with --expires',
    done: 'shoal removes it and its volumes once all operator hosts are alive, unless it is deployed again',
    command: shoalCommand('inspect', `stack:${stack}`),
  };
};
