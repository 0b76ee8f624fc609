/** Tells the kernel whom to kill when memory runs out: the agent as late as Docker, and its children like any process. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

/** that of Docker's unit */
const SPARED = -500;
const scoreOf = (pid: number | 'self'): string => `/proc/${pid}/oom_score_adj`;
const ownScore = (): number => tryOr(0, () => Number(readFileSync(scoreOf('self'), 'utf8')));

/** For agents that systemd does not start. A score that somebody has set stays, and lowering it needs CAP_SYS_RESOURCE. */
export function spareAgent(): void {
  if (ownScore() === 0) tryOr(undefined, () => writeFileSync(scoreOf('self'), `${SPARED}`));
  // The kernel's log shows this name. `process.title` would also replace the command line, by which installers find agents.
  tryOr(undefined, () => writeFileSync('/proc/self/comm', 'shoal'));
}

/** Takes the inherited protection from a child that has just been started. */
export function unspared<Child extends ChildProcess>(child: Child): Child {
  const { pid } = child;
  if (pid !== undefined && ownScore() < 0) tryOr(undefined, () => writeFileSync(scoreOf(pid), '0'));
  return child;
}

/** The same as a first line for `sh`, which may start its own children before `unspared` has acted. */
export const UNSPARE = `{ echo 0 >${scoreOf('self')}; } 2>/dev/null`;
