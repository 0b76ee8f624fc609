/** A stack expires within a day (rule A9). Its first service has the problem. A stack that lives no longer than a day has none. */
import { read } from '../../model/objects/store.ts';
import { stackVolumes } from '../../model/objects/types/stack-volumes.ts';
import { jobTime } from '../../model/schedules/ticks.ts';
import { minuteText } from '../queries/domains.ts';
import type { ServiceReport } from '../queries/services.ts';
import { membersOf } from '../queries/stacks.ts';
import { type Check, shoal } from './finding.ts';

export const NOTICE_MS = 86_400_000;

export const stackExpires: Check<ServiceReport> = (state, { service: { stack, id } }) => {
  const expiry = stack === null ? null : read(state, stackVolumes, stack)?.expiry;
  if (stack === null || !expiry || expiry.forMs <= NOTICE_MS || jobTime(state) < expiry.at - NOTICE_MS)
    return null;
  if (membersOf(state, stack)[0]?.id !== id) return null;
  return {
    kind: 'stack-expires',
    severity: 'warning',
    text: `the stack ${stack} expires on ${minuteText(expiry.at)}`,
    cause: 'it was deployed with --expires',
    done: 'shoal removes it and its volumes once all operator hosts are alive, unless it is deployed again',
    command: shoal('inspect', `stack:${stack}`),
  };
};
