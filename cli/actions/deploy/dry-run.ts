/** `shoal deploy --dry-run`: shows what a deploy would do to services and tasks. */

import type { PlannedTask, ServiceDeployPlan, SpecDifference } from '../../../protocol/base/contract/api.ts';
import type { Finding } from '../../../protocol/base/contract/findings.ts';
import { BUILD_CHECKSUM_LABEL, BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import { restrictedUser } from '../../../protocol/base/formats/rights.ts';
import { describeDeferredParts } from '../../../protocol/base/words/kept.ts';
import { CommandError, EXIT, messageOf } from '../../base/failure.ts';
import { oneLine, type Style } from '../../base/output/output.ts';
import { table } from '../../base/output/table.ts';
import { type Context, show } from '../../connection/context.ts';
import { tellFindings } from '../../follow/findings.ts';
import { changedFilesIn } from './copied-paths.ts';
import { type Deploy, type DeployBody, deployQuery } from './request.ts';
import { sharedContextNotes } from './shared-contexts.ts';

interface PlanOptions {
  /** paths of configs and secrets as the compose file has them, by `KIND NAME` */
  filePaths?: ReadonlyMap<string, string>;
}

/** Allows `--show-values` only for admins, since a deployer's plans usually end up in the log of a CI job. */
export async function checkMayShowValues(context: Context): Promise<void> {
  const { data } = await context.call('GET /ping', {});
  if (restrictedUser(data.user))
    throw new CommandError({
      code: 'NOT_ALLOWED',
      message: 'only an admin may use --show-values: leave it out',
    });
}

const ACTIONS: Readonly<Record<PlannedTask['action'], string>> = {
  create: 'created',
  replace: 'replaced',
  keep: 'left alone',
  end: 'ended',
};

const differenceText = ({ key, before, after }: SpecDifference): string =>
  `  ${key}: ${before ?? '(none)'} -> ${after ?? '(none)'}`;

const SOURCES_KEY = `label ${BUILD_CHECKSUM_LABEL}`;
const BUILD_KEYS = ['image', SOURCES_KEY, `container label ${BUILT_IMAGE_ID_LABEL}`];

/** An image that is yet to be built has `none` as its id, and no name to show. */
function differenceLines(differences: readonly SpecDifference[]): string[] {
  const isUnbuilt = differences.some(({ key, after }) => key === SOURCES_KEY && after?.endsWith(' none'));
  const shown = differences.filter(({ key }) => !isUnbuilt || !BUILD_KEYS.includes(key));
  const lines = shown.map(differenceText);
  return isUnbuilt ? ['  image: a new build, unless it turns out identical', ...lines] : lines;
}

/**
 * Adds the cause for a restart after a dependency or a resumed update, since neither shows as a difference.
 */
function effectLines({ effect, changeList = [] }: ServiceDeployPlan): string[] {
  if (!effect) return [];
  const cause = changeList.find(({ kind }) => kind === 'restart' || kind === 'resumed');
  return [cause && cause.text !== cause.kind ? `  ${effect.text} (${cause.text})` : `  ${effect.text}`];
}

const isQuestion = (findings: readonly Finding[], note: string): boolean =>
  findings.some(({ level, text }) => level === 'ask' && text === note);

const servicesText = (plans: readonly ServiceDeployPlan[], { filePaths }: PlanOptions): string =>
  plans
    .flatMap(({ service, result, differences, kept, notes = [], findings = [] }, at) => [
      `${service}: ${result === 'unchanged' ? 'left alone' : result}`,
      ...effectLines(plans[at]!),
      ...differenceLines(differences),
      ...changedFilesIn(plans[at]!).flatMap((key) =>
        filePaths?.has(key) ? `  the content of ${filePaths.get(key)} has changed` : [],
      ),
      ...(kept ? [`  removed only once the deploy has worked: ${describeDeferredParts(kept)}`] : []),
      ...notes.map((note) => `  ${isQuestion(findings, note) ? 'needs consent' : 'note'}: ${note}`),
    ])
    .map((line) => `${/^ */.exec(line)?.[0] ?? ''}${oneLine(line)}`)
    .join('\n');

const placeText = ({ action, from, to }: PlannedTask): string => {
  if (action === 'create' || from === to) return to ?? '-';
  return action === 'end' ? (from ?? '-') : `${from ?? '-'} -> ${to ?? '-'}`;
};

const tasksText = (tasks: readonly PlannedTask[], style: Style): string =>
  table(
    ['task', 'would be', 'host', 'reason'],
    tasks.map((task) => [task.task, ACTIONS[task.action], placeText(task), task.why ?? '']),
    style,
  );

export const planText = (plans: readonly ServiceDeployPlan[], style: Style, options: PlanOptions): string => {
  const tasks = plans.flatMap((plan) => plan.tasks);
  const parts = [servicesText(plans, options), ...(tasks.length > 0 ? [tasksText(tasks, style)] : [])];
  return [...parts, 'This is a dry run: nothing was changed.'].join('\n\n');
};

/** The error has the first refusal. This prints all that would come after it. */
function tellOtherRefusals(context: Context, error: unknown): never {
  for (const { level, text } of error instanceof CommandError ? (error.findings ?? []) : [])
    if (text !== messageOf(error))
      context.tell(`${level === 'ask' ? 'needs consent' : 'refused'}: ${oneLine(text)}`);
  throw error;
}

/** Returns true, and says so, if a script could not make this deploy without `--yes`. */
export function tellMissingConsent(
  { context, options }: Deploy,
  plans: readonly Pick<ServiceDeployPlan, 'findings'>[],
): boolean {
  const isAsked = plans.some(({ findings }) => findings?.some(({ level }) => level === 'ask'));
  if (options.yes || !isAsked) return false;
  context.tell('shoal: this deploy needs consent: a terminal asks for it, and a script needs --yes');
  return true;
}

/** Ends with 1 if a task would find no host or `--yes` is missing, as the deploy of a script would. */
export const showPlan = async (deploy: Deploy, body: DeployBody): Promise<number> => {
  const { context, loaded } = deploy;
  const options = { ...deploy.options, filePaths: loaded.filePaths };
  const query = { ...(await deployQuery(deploy)), showValues: options.showValues };
  const envelope = await context
    .call('POST /deploy/plan', { body, query })
    .catch((error) => tellOtherRefusals(context, error));
  tellFindings(context, sharedContextNotes(deploy, envelope.data));
  show(context, envelope, (plans) => planText(plans, context.style, options));
  if (tellMissingConsent(deploy, envelope.data)) return EXIT.failed;
  const isPlaced = ({ action, to }: PlannedTask): boolean => action === 'end' || to !== null;
  return envelope.data.every(({ tasks }) => tasks.every(isPlaced)) ? EXIT.done : EXIT.failed;
};
