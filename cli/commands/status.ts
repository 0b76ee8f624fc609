/** `shoal status [STACK]`: says whether all is well, and lists the current problems and risks. */

import { Option } from 'commander';
import type { Risk, StatusInfo } from '../../protocol/base/contract/status.ts';
import { groupProblems } from '../../protocol/base/formats/problem-groups.ts';
import { shortList } from '../../protocol/base/text/few-of.ts';
import { failsTrialWait } from '../../protocol/base/wait/trial.ts';
import { outageLines } from '../../protocol/base/words/address-health.ts';
import { deferredRemovalMessage } from '../../protocol/base/words/kept.ts';
import { EXIT } from '../base/failure.ts';
import { count, oneLine, type Style } from '../base/output/output.ts';
import { type Context, show } from '../connection/context.ts';
import { describeGroup } from '../follow/problem-text.ts';
import { statusAfterTrial } from '../follow/wait/trial.ts';
import type { CommandModule } from './command.ts';

/** More problems than this would not fit on one screen with their causes. */
const MAX_PROBLEMS = 4;

interface Options {
  all?: boolean;
  wait?: boolean;
  dismiss?: string;
  restore?: string;
}

function verdictOf(
  { risks, hosts, tasks, services, stopped = [] }: StatusInfo,
  causes: number,
  style: Style,
): string {
  const runs = `${tasks.running} of ${count(tasks.desired, 'task')} of ${count(services, 'service')} running`;
  const facts = `${runs}; ${hosts.alive} of ${count(hosts.all, 'host')} alive${stopped.length > 0 ? `; stopped: ${shortList(stopped, 5)}` : ''}`;
  if (causes > 0) return style.bad(`${causes === 1 ? '1 thing is' : `${causes} things are`} wrong: ${facts}`);
  if (services > 0 && stopped.length === services)
    return `nothing is wrong, and nothing is running: ${facts}`;
  if (tasks.running < tasks.desired) return `nothing is wrong yet, and tasks are starting: ${facts}`;
  if (risks.some(({ kind, isDismissed }) => kind === 'first-sync' && !isDismissed))
    return `nothing is wrong, but a standby copy is not ready yet: ${facts}`;
  return style.good(`all is well: ${facts}`);
}

const riskLines = ({ kind, text, fix, isDismissed }: Risk): string =>
  `${isDismissed ? 'dismissed ' : ''}risk ${kind}: ${oneLine(text)}\n  fix:   ${fix}`;

export function drawStatus(status: StatusInfo, isAll: boolean, style: Style): string {
  const groups = groupProblems(status.troubles);
  const problems = isAll ? groups : groups.slice(0, MAX_PROBLEMS);
  const risks = status.risks.filter(({ isDismissed }) => isAll || !isDismissed);
  const [more, dismissed] = [groups.length - problems.length, status.risks.length - risks.length];
  const rest = [
    more > 0 && count(more, 'more problem'),
    dismissed > 0 && count(dismissed, 'dismissed risk'),
  ].filter(Boolean);
  // If nothing is wrong and no task is starting, the user has stopped a service on purpose.
  const isSettled = status.isWell && status.tasks.running >= status.tasks.desired;
  const outages = isSettled ? [] : outageLines(status.addresses ?? []);
  const parts = [
    outages.map((line) => style.bad(oneLine(line))),
    [verdictOf(status, groups.length, style)],
    problems.map((one, at) => describeGroup(one, isAll, style, problems.slice(0, at))),
    (status.differences ?? []).map(({ text }) => `warning: ${oneLine(text)}`),
    (status.kept ?? []).map(
      ({ service, parts }) => `note: ${oneLine(deferredRemovalMessage(service, parts))}`,
    ),
    risks.map(riskLines),
    rest.length > 0 ? [style.dim(`--all also shows ${rest.join(' and ')}`)] : [],
  ];
  return parts.flatMap((lines) => lines.join('\n') || []).join('\n\n');
}

async function status(
  context: Context,
  stack: string | undefined,
  { all = false, wait, dismiss, restore }: Options,
): Promise<number> {
  const name = dismiss ?? restore;
  if (name !== undefined) {
    const body = { name, stack, isDismissed: dismiss !== undefined };
    const answer = await context.call('POST /status/dismiss', { body });
    show(
      context,
      answer,
      ({ names }) => `${body.isDismissed ? 'dismissed' : 'restored'} ${names.join(', ')}`,
    );
    return EXIT.done;
  }
  const answer = wait
    ? await statusAfterTrial(context, stack)
    : await context.call('GET /status', { query: { stack } });
  show(context, answer, (data) => drawStatus(data, all, context.style));
  const hasFailed = wait ? failsTrialWait(answer.data) : !answer.data.isWell;
  return hasFailed ? EXIT.failed : EXIT.done;
}

export const examples: CommandModule['examples'] = [
  ['shoal status', 'exit with code 1 if something is wrong; risks do not count'],
  ['shoal status shop', 'show only what concerns one stack'],
  ['shoal status shop --wait', 'in a CI job, fail if the new version goes wrong within ten minutes'],
  ['shoal status --dismiss no-backup:shop_cache', 'accept one risk'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[stack]', 'name of a stack')
    .option('-a, --all', 'show all problems, and the dismissed risks')
    .addOption(
      new Option('--wait', 'wait until the trial of new versions has ended, or something is wrong').conflicts(
        ['dismiss', 'restore'],
      ),
    )
    .option('--dismiss <risk>', 'hide the current risks of a KIND, a SUBJECT, or KIND:SUBJECT')
    .addOption(new Option('--restore <risk>', 'show dismissed risks again').conflicts('dismiss'))
    .action((stack: string | undefined, options: Options) =>
      act((context) => status(context, stack, options)),
    );
};
