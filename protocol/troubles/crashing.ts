/** A service is in a crash loop on some host (rule C17). The trouble lasts while the task runs between two crashes. */

import { lastFailureText } from '../claims/texts.ts';
import { liveHosts } from '../membership/view.ts';
import { quarantineIn } from '../placement/quarantine.ts';
import type { ServiceReport } from '../queries/services.ts';
import { entriesOf } from '../records/table.ts';
import { type Check, severityOf, shoal } from './finding.ts';
import { withWayBack } from './way-back.ts';

export const crashing: Check<ServiceReport> = (state, { service, info, slots }) => {
  const [latest] = [...slots]
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .filter(
      (claim) =>
        claim.body.crashLoop && quarantineIn(state, claim) && liveHosts(state).includes(claim.row.origin),
    )
    .sort((a, b) => b.body.since - a.body.since);
  const loop = latest?.body.crashLoop;
  if (!loop) return null;
  const hasNotStarted = ['image-failed', 'start-failed', 'port-held'].includes(loop.reason.kind);
  return {
    kind: 'crashing',
    severity: severityOf(info),
    text: `${info.name} ${hasNotStarted ? 'keeps failing to start' : 'keeps crashing'}`,
    cause: lastFailureText(state, loop),
    done: withWayBack(
      state,
      service,
      'shoal tries again after growing pauses, on another host if one can take the task',
    ),
    command: hasNotStarted ? shoal('ps', info.name) : shoal('logs', '--previous', info.name),
  };
};
