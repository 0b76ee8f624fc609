/** Advises how to roll back after a deploy has failed. */

import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { StackDeployInfo } from '../../../protocol/base/contract/stacks.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import type { ServiceProgress } from '../../../protocol/base/wait/standing.ts';
import { PREVIOUS_FILE_FIX, rollbackFix } from '../../../protocol/base/words/rollback.ts';
import { CommandError } from '../../base/failure.ts';
import { isResumable } from '../../base/words/end-words.ts';
import type { Context } from '../../connection/context.ts';
import type { RollbackAdvice } from '../../follow/wait/settle.ts';
import { renameLine, undoRename } from './undo-rename.ts';

/** A rollback must not undo an automatic rollback, or run the old version of a job such as a migration. */
const mayGoBack = ({ wentBack, hasOutput, troubled }: ServiceProgress): boolean =>
  !wentBack && !hasOutput && troubled.every(({ exitCode }) => typeof exitCode !== 'number');

/**
 * Advises on failing services that a rollback of the stack would miss, since it takes back only the last
 * deploy.
 */
function missedLines(stack: string, missed: readonly ServiceProgress[]): string[] {
  const paused = missed.filter(isResumable);
  const failing = missed.find(({ troubled }) => troubled.length > 0);
  const misses = `\`shoal rollback ${stack}\` does not change`;
  if (paused.length > 0)
    return [
      `${misses} ${paused.map(({ name }) => name).join(', ')}, whose update began earlier: see \`shoal history ${stack}\` for other services of that deploy`,
    ];
  if (!failing) return [];
  return [
    `${misses} ${failing.name}: if an earlier update is the cause, choose a version from \`shoal history ${failing.name}\` for \`shoal rollback ${failing.name} --to NUMBER\``,
  ];
}

/** `updated`: the services that keep their new version. */
const closedLines = (results: readonly DeployResult[], updated: readonly string[]): string[] =>
  results.flatMap(({ service, closes }) =>
    closes && updated.includes(service)
      ? `the new version of ${service} does not answer at ${shortList(closes, 5)}: a rollback of the stack brings that back`
      : [],
  );

/** False if the recorded deploy has changed a service that this command has left alone. */
const isOwn = ({ services }: StackDeployInfo, results: readonly DeployResult[]): boolean =>
  services.every(({ service }) =>
    results.some((one) => one.service === service && one.result !== 'unchanged'),
  );

/** True if the deploy has removed a service, and the agent offers no rollback for a new one that fails. */
function isFailedRename(results: readonly DeployResult[], causes: readonly ServiceProgress[]): boolean {
  const created = results.filter(({ result }) => result === 'created').map(({ service }) => service);
  return (
    results.some(({ result }) => result === 'removed') &&
    causes.some(({ name, outcome }) => created.includes(name) && outcome && !outcome.rollback)
  );
}

/**
 * Says what a rollback of the stack would take back, and which of the `causes` of the failure it would miss.
 * Null: nothing. After a failed rename it may carry that rollback out.
 */
export async function rollbackAdvice(
  context: Context,
  stack: string,
  results: readonly DeployResult[],
  causes: readonly ServiceProgress[],
): Promise<RollbackAdvice | null> {
  const isUpdate = results.some(({ result }) => result === 'updated');
  // A rollback undoes the last deploy. If another deploy has replaced ours, it would undo that one.
  if (causes.some(({ isReplaced }) => isReplaced)) return null;
  try {
    const { data: plan } = await context.call('GET /stacks/:stack/rollback', { params: { stack } });
    if (!isOwn(plan.deploy, results)) return null;
    const { data: meant } = await context.call('GET /targets/:names', { params: { names: stack } });
    const name = meant[0]?.kind === 'stack' ? stack : `stack:${stack}`;
    const undone = await undoRename(context, stack, plan, results, causes);
    if (undone) return undone;
    const ofRename = renameLine(plan, name);
    if (!isUpdate && !ofRename) return null;
    const renewed = plan.returns.filter(({ keepsContainers, replaces }) => !keepsContainers && !replaces);
    const stopped = causes
      .filter(({ update, wentBack }) => update === 'paused' || wentBack)
      .map((one) => one.name);
    const begun = renewed.flatMap(({ service, to }) => (to === null ? [] : service));
    const waiting = renewed.flatMap(({ service, to }) => (to === null ? service : []));
    const took = begun.filter((service) => !stopped.includes(service));
    const failed = begun.filter((service) => stopped.includes(service));
    const parts = [
      took.length > 0 && `${shortList(took, 10)} got the new version`,
      failed.length > 0 && `the update has stopped for ${shortList(failed, 10)}`,
      waiting.length > 0 && `the update is still pending for ${shortList(waiting, 10)}`,
    ].filter(Boolean);
    if (parts.length === 0 && !ofRename) return null;
    const created = results.filter(({ result }) => result === 'created');
    const successors = plan.returns.flatMap(({ replaces = [] }) => replaces);
    const covered = [...[...plan.returns, ...created].map(({ service }) => service), ...successors];
    const missed = causes.filter((one) => !covered.includes(one.name) && mayGoBack(one));
    const lines = [
      parts.join(', and '),
      ...closedLines(results, took),
      ofRename ?? '',
      ...missedLines(name, missed),
    ].filter(Boolean);
    if (!ofRename && isFailedRename(results, causes))
      return { name: undefined, lines, fix: PREVIOUS_FILE_FIX };
    const { firstDeploy, loses } = plan;
    const fix = rollbackFix({
      type: 'stack',
      name: stack,
      ...(firstDeploy && { firstDeploy }),
      ...(loses && { loses }),
      ...(name !== stack && { isAmbiguous: true }),
    });
    return { name: missed.some(isResumable) ? undefined : name, lines, fix };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return null;
  }
}
