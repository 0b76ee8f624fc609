/** `shoal job ls|run`: lists the jobs that have a schedule, or runs one now. */

import { calendar } from '../../agent/base/system/calendar.ts';
import type { JobInfo, JobRun } from '../../protocol/base/contract/jobs.ts';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import {
  describeJobRun,
  isFailedJobResult,
  jobFault,
  lastEndedJobRun,
} from '../../protocol/base/words/job-words.ts';
import { EXIT } from '../base/failure.ts';
import type { Style } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { followRun } from '../follow/wait/job-run.ts';
import { withInspect } from './arguments/inspect.ts';
import type { CommandModule } from './command.ts';

const { localTime } = calendar;

const resultCell = (run: JobRun, { good, bad }: Style): Cell =>
  run.result === 'running'
    ? run.result
    : { text: describeJobRun(run), paint: isFailedJobResult(run.result) ? bad : good };

function remarkOf(job: JobInfo): string {
  if (job.waiting) return (job.waiting.why && jobFault(job)) || 'a run is starting';
  if (job.isRunning) return 'running now';
  const last = lastEndedJobRun(job);
  return last && isFailedJobResult(last.result) ? (last.message ?? '') : '';
}

function jobTable(jobs: readonly JobInfo[], style: Style): string {
  const rows = jobs.map((job) => {
    const { name, schedule, timezone, next } = job;
    const last = lastEndedJobRun(job);
    const ended = last ? [localTime(last.scheduledAt, timezone), resultCell(last, style)] : ['', ''];
    return [
      name,
      schedule,
      timezone,
      next === null ? '' : localTime(next, timezone),
      ...ended,
      remarkOf(job),
    ];
  });
  return table(['job', 'schedule', 'timezone', 'next', 'last', 'result', 'remark'], rows, style);
}

function runTable({ runs, timezone }: JobInfo, style: Style): string {
  const rows = runs.map((run) => [
    `${localTime(run.scheduledAt, timezone)}${run.isManual ? ' (manual)' : ''}`,
    run.task,
    run.host,
    run.startedAt && run.endedAt ? durationText(Date.parse(run.endedAt) - Date.parse(run.startedAt)) : '',
    resultCell(run, style),
    run.message ?? '',
  ]);
  return runs.length === 0
    ? 'no runs yet'
    : table(['run', 'task', 'host', 'took', 'result', 'message'], rows, style);
}

async function list(context: Context, service: string | undefined): Promise<void> {
  const { style } = context;
  if (service === undefined)
    return show(context, await context.call('GET /jobs', {}), (jobs) =>
      jobs.length === 0 ? 'no scheduled jobs' : jobTable(jobs, style),
    );
  const envelope = await context.call('GET /jobs/:service', { params: { service } });
  show(
    context,
    { ...envelope, data: [envelope.data] },
    (jobs) => `${jobTable(jobs, style)}\n\n${runTable(envelope.data, style)}`,
  );
}

async function run(context: Context, service: string, isDetached: boolean): Promise<number> {
  const envelope = await context.call('POST /jobs/:service/run', { params: { service } });
  if (!isDetached) return followRun(context, envelope.data);
  show(
    context,
    envelope,
    (begun) =>
      `a run of ${begun.service} is due: \`${shoalCommand('job', 'ls', begun.service)}\` will show its result`,
  );
  return EXIT.done;
}

export const examples: CommandModule['examples'] = [
  ['shoal job ls', 'list the scheduled jobs with their next and last run'],
  ['shoal job ls shop_dump', 'list the last runs of one job'],
  ['shoal job run shop_dump', 'run a job now, and show its output'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .command('ls')
    .description('list the scheduled jobs; times are in the time zone of each job')
    .argument('[service]', 'only this job, with its last runs')
    .action((service: string | undefined) => act((context) => list(context, service)));
  withInspect(command, act, 'job', (context) => context.call('GET /jobs', {}));
  command
    .command('run')
    .description('run a scheduled job now, show its output, and exit with its exit code')
    .argument('<service>', 'name of the job, which must not be running already')
    .option('-d, --detach', 'do not wait')
    .action((service: string, { detach = false }: { detach?: boolean }) =>
      act((context) => run(context, service, detach)),
    );
};
