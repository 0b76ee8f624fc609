/**
 * Sets OOM scores: the kernel should kill the agent as late as Docker, but the agent's children like any
 * process.
 */
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

/** the `OOMScoreAdjust` of Docker's systemd unit */
const SPARED = -500;
const scoreOf = (pid: number | 'self'): string => `/proc/${pid}/oom_score_adj`;
const ownScore = (): number => tryOr(0, () => Number(readFileSync(scoreOf('self'), 'utf8')));

/**
 * Lowers the agent's OOM score, for agents that systemd does not start. A score that somebody has set stays,
 * and lowering it needs CAP_SYS_RESOURCE.
 */
export function protectFromOomKiller(): void {
  if (ownScore() === 0) tryOr(undefined, () => writeFileSync(scoreOf('self'), `${SPARED}`));
  // The kernel's log shows this name. `process.title` would also replace the command line, by which
  // installers find agents.
  tryOr(undefined, () => writeFileSync('/proc/self/comm', 'shoal'));
}

/** Takes the inherited protection from a child that has just been started. */
export function resetOomScore<Child extends ChildProcess>(child: Child): Child {
  const { pid } = child;
  if (pid !== undefined && ownScore() < 0) tryOr(undefined, () => writeFileSync(scoreOf(pid), '0'));
  return child;
}

/**
 * A first line for `sh` that resets its OOM score, since it may start its own children before `resetOomScore`
 * has acted.
 */
export const RESET_OOM_SCORE_SH = `{ echo 0 >${scoreOf('self')}; } 2>/dev/null`;
