/** The failover of a stack has given up writes, and no person has dealt with that (rules F10, D27). */

import type { FailoverSubcommand } from '../../base/contract/failovers.ts';
import type { Fix } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hlcWall } from '../../base/time.ts';
import { hostState } from '../../membership/verdict/view.ts';
import { isHostGone } from '../../model/volumes/advice.ts';
import type { FailoverWithAside } from '../../model/volumes/aside.ts';
import {
  describeLostWrites,
  isFailoverUndoable,
  type StackFailover,
  undoneRestoreWarnings,
} from '../../model/volumes/failovers.ts';
import { whyTwoWriters } from '../../model/volumes/handover.ts';
import { latestHomeRow } from '../../model/volumes/home-row.ts';
import { describeFailoverJobs } from '../queries/failover.ts';
import type { ProblemCheck } from './finding.ts';

const listed = (names: string[]): string => shortList([...new Set(names)].sort(), 4);

/**
 * An undo needs the host of the former data. A restore or a move rewrites the row of the home, and an undo
 * would discard that choice.
 */
function fitsUndo(state: State, one: FailoverWithAside): boolean {
  if (!one.aside || hostState(state, one.aside.host) !== 'alive') return false;
  if (whyTwoWriters(state, [one.volume], one.aside.host) !== null) return false;
  return isFailoverUndoable(state, one) && latestHomeRow(state.table, one.volume)?.isStandby === true;
}

export const revertFix = (aside: string, host: string): Fix => ({
  command: shoalCommand('volume', 'revert', aside),
  does: `goes back to the copy of ${host}`,
  loses: 'the writes that other hosts have made since',
  request: { route: 'POST /volumes/:volume/revert', params: { volume: aside } },
});

export const failedOverProblem: ProblemCheck<StackFailover> = (state, { stack, from, takeovers }) => {
  const asides = takeovers.flatMap(({ aside }) => aside?.name ?? []);
  const isBack = asides.length > 0;
  const canUndo = takeovers.some((one) => fitsUndo(state, one));
  const mayReturn = !isBack && takeovers.some(({ fromId }) => !isHostGone(state, fromId));
  const hosts = listed(takeovers.map(({ to }) => to));
  const volumes = listed(takeovers.map(({ volume }) => volume));
  const where = isBack
    ? `${from} keeps those writes in ${listed(asides)}`
    : `those writes to ${volumes} are only on ${from}, as are any later ones if that host kept running`;
  const jobs = describeFailoverJobs(state, takeovers);
  const copies = takeovers.flatMap(({ volume, since, stamp, isUndo }) =>
    isUndo || since === null ? [] : { volume, since, until: hlcWall(stamp) },
  );
  const fixBy = (action: FailoverSubcommand, does: string, loses: string | null): Fix => ({
    command: shoalCommand('failover', stack, `--${action}`) + (action === 'undo' ? ' --yes' : ''),
    does,
    loses,
    request: { route: 'POST /failovers/:stack', params: { stack }, body: { action } },
  });
  const keep = fixBy('keep', 'accepts the loss', null);
  const undo = fixBy('undo', `goes back to the data of ${from}`, 'the writes since the failover');
  // An undo cannot be undone (rule D31).
  const reverts = [...Map.groupBy(takeovers, ({ stamp }) => stamp).values()].flatMap(([one]) =>
    one?.isUndo && one.aside ? revertFix(one.aside.name, from) : [],
  );
  const done = mayReturn ? [`shoal sets the data of ${from} aside when that host is back`] : [];
  return {
    kind: isBack ? 'set-aside' : 'taken-over',
    severity: jobs.failures.length > 0 ? 'critical' : 'warning',
    text: `${stack} has failed over from ${from} to ${hosts}, and is missing ${describeLostWrites(takeovers)}`,
    cause: [...jobs.failures, where, ...undoneRestoreWarnings(state, copies)].join('; '),
    done: [...done, ...jobs.notes].join('; ') || null,
    fixes: canUndo ? [keep, undo] : [keep, ...reverts],
    command: shoalCommand('volume', 'ls'),
    failover: { stack, actions: canUndo ? ['keep', 'undo'] : ['keep'] },
  };
};
