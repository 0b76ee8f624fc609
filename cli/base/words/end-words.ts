/** Says how a wait for services has ended, in the words that the command line and the console share. */

import type { Fix, Problem } from '../../../protocol/base/contract/problems.ts';
import type { RepoRestoreItem } from '../../../protocol/base/contract/recover.ts';
import type { DeployVerdict } from '../../../protocol/base/contract/results.ts';
import type { TaskInfo } from '../../../protocol/base/contract/services.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { problemLine } from '../../../protocol/base/wait/scope.ts';
import type { ServiceProgress } from '../../../protocol/base/wait/standing.ts';
import { taskMessage } from '../../../protocol/base/wait/wait-rows.ts';
import { fixHasCommand, fixText } from '../../../protocol/base/words/fixes.ts';
import { allowDowntimeFix, blockedUpdateFixes } from '../../../protocol/base/words/held-back.ts';
import { rollbackFix } from '../../../protocol/base/words/rollback.ts';

/** `all 3 tasks are running` */
export function doneText(standings: readonly ServiceProgress[]): string {
  if (standings.length > 0 && standings.every(({ isStopped }) => isStopped)) return 'no task is running';
  const tasks = allText(sum(standings, 'running'), sum(standings, 'finished'));
  const jobs = standings.filter(({ isScheduled }) => isScheduled).length;
  if (jobs === 0) return tasks;
  const scheduled = jobs === 1 ? '1 job has a schedule' : `${jobs} jobs have a schedule`;
  return jobs === standings.length ? scheduled : `${tasks}; ${scheduled}`;
}

/**
 * Describes the parts of a stack that a restore could not bring back, or returns null. A restore has a result
 * even if parts fail.
 */
export function restoreFailure({ items = [] }: { items?: readonly RepoRestoreItem[] }): string | null {
  const missing = items.filter(({ result }) => result === 'missing');
  return (
    missing.map(({ type, name, detail }) => `the ${type} ${name} was not restored: ${detail}`).join('; ') ||
    null
  );
}

interface Shortfall {
  what: 'not done' | 'not all tasks are running';
  /** a line for each problem that `why` does not quote */
  problems: string[];
  why: string;
  advice: string;
  /** the fixes of each service, beginning with the services that wait for their data */
  fixes: Fix[][];
}

/** Returns the services that have made a wait fail. */
export function causesOf(standings: readonly ServiceProgress[]): ServiceProgress[] {
  const late = standings.filter((standing) => !standing.isDone);
  const failed = late.filter(
    ({ deploy }) => deploy?.isCause && !late.some((one) => deploy.why === `${one.name} has failed`),
  );
  const lost = failed.length > 0 ? failed : late.filter(({ isLost }) => isLost);
  // Prefer services that have failed: those that were still starting are not the cause.
  return lost.length > 0 ? lost : late;
}

/** Returns the problems that have made a wait fail, each once: services may share a domain's problem. */
export function problemsOf(standings: readonly ServiceProgress[]): Problem[] {
  const all = causesOf(standings).flatMap(({ problems }) => problems);
  return [...new Map(all.map((one) => [one.key, one])).values()];
}

function warningLine(problem: Problem): string {
  const { kind, fixes = [], done, command } = problem;
  const advice = kind === 'server-error' ? [...fixes.filter(fixHasCommand).map(fixText), done] : [];
  return [problemLine(problem), ...advice, `see \`${command}\``].filter(Boolean).join('; ');
}

/** Returns the differences from the previous version, and the problems that do not fail the command. */
export function warningsOf(standings: readonly ServiceProgress[]): string[] {
  const counted = standings.flatMap(({ problems }) => problems.map(({ key }) => key));
  const outcomes = standings.flatMap(({ outcome, isReplaced }) => (outcome && !isReplaced ? outcome : []));
  const lines = outcomes.flatMap(({ problems, findings }) => [
    ...problems.filter(({ key }) => !counted.includes(key)).map(warningLine),
    ...findings.map(({ text }) => text),
  ]);
  return [...new Set(lines)];
}

/** True if the service's update has paused, and can be resumed or rolled back. */
const isResumable = ({ update, progress }: ServiceProgress): boolean =>
  update === 'paused' && progress !== null;

const dataFixes = ({ outcome, isDone }: ServiceProgress): Fix[][] =>
  (isDone ? [] : (outcome?.problems ?? [])).flatMap(({ kind, fixes }) =>
    kind === 'waits-for-data' && fixes ? [fixes] : [],
  );

/**
 * Returns the fixes that `shoal status` shows for a service that has its data, if one of them is a command.
 */
function fixesFor(standing: ServiceProgress): Fix[] {
  const { name, outcome, isReplaced, heldBackBy, wentBack } = standing;
  // `heldBackAdvice` has one command for all updates that are held back.
  if (isReplaced || heldBackBy || dataFixes(standing).length > 0) return [];
  const problems = outcome?.problems ?? [];
  const problem =
    problems.find(({ rollback }) => rollback) ??
    standing.problems.find(({ fixes }) => fixes?.some(fixHasCommand));
  if (problem?.fixes) return problem.fixes;
  if (outcome?.rollback && !wentBack) return [rollbackFix(outcome.rollback)];
  // If no problem names a fix, a rollback still ends the update.
  if (problems.some(({ fixes }) => fixes) || !isResumable(standing)) return [];
  return [rollbackFix({ type: 'service', name })];
}

/** The verdict on the command's deploy; undefined if it has made none. */
export function verdictOf(standings: readonly ServiceProgress[]): DeployVerdict | undefined {
  const verdicts = standings.flatMap(({ deploy, isReplaced }) =>
    deploy ? (isReplaced ? 'replaced' : deploy.verdict) : [],
  );
  const isKept = standings.some(({ deploy, isDone }) => deploy?.verdict === 'failed' && isDone);
  const order: DeployVerdict[] = isKept
    ? ['open', 'failed']
    : ['replaced', 'open', 'undone', 'failed', 'worked'];
  return order.find((one) => verdicts.includes(one));
}

/** A missing replica, port, certificate, DNS record or backup fails the command, but undoes nothing. */
export const RELEASE_SERVES_TEXT = 'the deploy has worked, so the new release is serving';

/** Says what has become of the services that have not failed themselves. */
function verdictText(
  standings: readonly ServiceProgress[],
  causes: readonly ServiceProgress[],
): string | undefined {
  const named = (verdict: DeployVerdict): string[] =>
    standings.flatMap((one) => (one.deploy?.verdict === verdict && !causes.includes(one) ? one.name : []));
  const [undone, kept] = [named('undone'), named('failed')];
  const verdict = verdictOf(standings);
  if (verdict === 'open') return 'the deploy goes on, and is undone if it fails';
  if (verdict === 'worked') return RELEASE_SERVES_TEXT;
  const also = undone.length > 0 ? `, also for ${shortList(undone, 10)}` : '';
  const isBack = standings.some(({ wentBack }) => wentBack);
  const isWhole = isBack && standings.every(({ deploy }) => deploy?.verdict !== 'failed');
  if (isWhole) return `the deploy was undone as a whole${also}`;
  const isSplit = kept.length > 0 && (isBack || standings.some(({ update }) => update === 'paused'));
  const parts = [
    undone.length > 0 && `the deploy was undone for ${shortList(undone, 10)}`,
    isSplit && `the new release of ${shortList(kept, 10)} stays`,
  ];
  return parts.filter(Boolean).join('; ');
}

/** Explains a wait that has ended before all services were done. */
export function shortfallOf(standings: readonly ServiceProgress[]): Shortfall {
  const causes = causesOf(standings);
  const what = causes.every(({ running, desired }) => running >= desired)
    ? 'not done'
    : 'not all tasks are running';
  const problems = problemsOf(standings)
    .filter(({ key }) => causes.every(({ fault }) => fault?.key !== key))
    .map(({ text }) => `problem: ${text}`);
  const held = heldBackAdvice(standings, causes);
  return {
    problems,
    what,
    why: [...new Set(causes.map(causeLine))].join('; '),
    advice: [adviceFor(causes), held.text, verdictText(standings, causes)].filter(Boolean).join('; '),
    fixes: [...standings.flatMap(dataFixes), ...causes.map(fixesFor), held.fixes ?? []],
  };
}

/**
 * Names the override for updates that the disruption budget holds back, unless another service has made the
 * command fail.
 */
function heldBackAdvice(
  standings: readonly ServiceProgress[],
  causes: readonly ServiceProgress[],
): { text?: string; fixes?: Fix[] } {
  const held = standings.filter((one) => (one.heldBackBy ?? one.wasHeldBackBy) && !one.isReplaced);
  const awaited = held.flatMap((one) => one.heldBackBy ?? one.wasHeldBackBy ?? []);
  const names = held.flatMap(({ name, heldBackBy }) => (heldBackBy ? name : []));
  const override =
    names.length > 0 ? fixText(allowDowntimeFix(names)) : 'repeat this command with --allow-downtime';
  const isOther = ({ serviceId }: { serviceId: string }): boolean =>
    causes.every(({ id, wentBack }) => id !== serviceId || !wentBack);
  if (awaited.some((one) => one.isDown && (isOther(one) || causes.some((cause) => held.includes(cause)))))
    return names.length > 0
      ? { text: 'the update stays pending', fixes: blockedUpdateFixes(names) }
      : { text: `to update without waiting for what is down, ${override}` };
  const isCause = causes.some(
    (one) => held.includes(one) || awaited.some(({ serviceId }) => serviceId === one.id),
  );
  return isCause ? { text: `if the members of this cluster must change together, ${override}` } : {};
}

const standingLine = ({ name, running, desired, update, progress }: ServiceProgress): string =>
  [`${name}: ${running} of ${desired} running`, update, progress].filter((part) => part).join(', ');

const allText = (all: number, finished: number): string => {
  if (finished === 0) return all === 1 ? '1 task is running' : `all ${all} tasks are running`;
  const over = finished === 1 ? '1 task has finished' : `${finished} tasks have finished`;
  if (finished >= all) return finished === 1 ? over : `all ${over}`;
  return `${all - finished === 1 ? '1 task is running' : `${all - finished} tasks are running`}, ${finished} finished`;
};

const sum = (standings: readonly ServiceProgress[], part: 'running' | 'finished'): number =>
  standings.reduce((total, standing) => total + standing[part], 0);

/** Logs of CI often show only standard error, so this line repeats why the first task does not run. */
const causeLine = (standing: ServiceProgress): string => {
  if (standing.fault) return problemLine(standing.fault);
  const { name, deploy, wentBack, isStopped } = standing;
  if (wentBack && isStopped && deploy?.why) return `${name} has failed: ${deploy.why}`;
  const told = standing.troubled.find((task) => taskMessage(task) && !task.isFormer);
  const isSaid = standing.update === 'paused' && standing.progress !== null;
  if (!told || isSaid) return standingLine(standing);
  const { isPulling, detail } = told.activity ?? {};
  const why = `${isPulling ? `${told.host} pulls ` : ''}${taskMessage(told)}${detail ? `, ${detail}` : ''}`;
  return `${standingLine(standing)} (${told.name}: ${why})`;
};

const adviceFor = (causes: readonly ServiceProgress[]): string => {
  const troubled = causes.flatMap((standing) => standing.troubled);
  const over = troubled.find(
    ({ state, exitCode, isFormer }) => state === 'failed' && exitCode !== null && !isFormer,
  );
  const paused = causes.filter(({ update }) => update === 'paused');
  if (causes.some(({ isReplaced }) => isReplaced)) return '`shoal events` shows what has happened';
  const fault = causes.find((one) => one.fault)?.fault;
  if (fault) return [`\`${fault.command}\` shows more`, fault.done].filter(Boolean).join('; ');
  if (over)
    return `\`${shoalCommand('logs', over.name)}\` shows its output, and \`${shoalCommand('update', '--force', over.service)}\` runs it again`;
  const left = troubled.find(
    ({ state, isLeftRunning, isFormer }) => state === 'unhealthy' && isLeftRunning && !isFormer,
  );
  if (left) return leftRunningAdvice(left);
  if (causes.some(isResumable)) return resumeAdvice(causes.filter(isResumable));
  const down = paused.find(({ running }) => running === 0);
  if (down)
    return `the update has stopped, and no task is running: \`${shoalCommand('why', down.name)}\` shows the reason`;
  if (paused.length > 0)
    return 'the update has stopped, and the old version is still running: deploy another one';
  if (causes.some(({ wentBack, running }) => wentBack && running > 0))
    return 'the previous version is running: repeat the change to try the new one again';
  const stopped = causes.find(({ wentBack, isStopped }) => wentBack && isStopped);
  if (stopped)
    return `${stopped.name} was stopped, and \`${shoalCommand('logs', stopped.name)}\` shows its output`;
  const [first] = troubled;
  if (!first) return `\`${shoalCommand('ps', ...causes.map(({ name }) => name))}\` shows how it goes on`;
  const next = first.state === 'unhealthy' ? 'its container was left running' : 'shoal keeps trying';
  return `\`${shoalCommand('why', first.name)}\` shows the reason; ${next}`;
};

/** The previous version does not return by itself once the new one has had the data (rule C75). */
function resumeAdvice(paused: readonly ServiceProgress[]): string {
  const down = paused.filter(({ running, desired }) => running === 0 && desired > 0);
  const lines = down.map(
    ({ name }) => `${name} is down, and may stay down until you roll back or deploy a fix`,
  );
  return [...lines, 'repeating the change resumes the update'].join('; ');
}

/** A deploy with another `start_period` replaces the container, so that advice is for the next release. */
function leftRunningAdvice({ name, isCheckRefused, failsRequests }: TaskInfo): string {
  const other = `check \`${shoalCommand('logs', name)}\``;
  if (failsRequests) return `${name} is running, but fails requests: ${other}`;
  if (isCheckRefused)
    return `${name} is running, but refuses the request of its check: correct the check and deploy again, or ${other}`;
  return `${name} was left running, since it may only be slow: wait for it, or ${other}; if it needs this long, raise \`start_period\` in your next release`;
}
