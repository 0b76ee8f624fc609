/** The schedule and the last runs of a scheduled job, and the confirmation of a manual run. */

import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import type { JobRun } from '../../../../../protocol/base/contract/jobs.ts';
import { durationText } from '../../../../../protocol/base/text/duration-text.ts';
import { describeJobRun, isFailedJobResult } from '../../../../../protocol/base/words/job-words.ts';
import type { ActionProps } from '../../actions/change.tsx';
import { call } from '../../connection/index.ts';
import {
  type Column,
  ConfirmPlanned,
  Empty,
  Facts,
  Failed,
  Loading,
  links,
  now,
  Reason,
  Section,
  State,
  Table,
  useCall,
} from '../../parts/index.ts';

/** The stream of the state has no runs, so the section asks again after this time. */
const REFRESH_MS = 2000;

const timeText = (iso: string): string => new Date(iso).toLocaleString();

const Result = ({ run }: { run: JobRun }) => (
  <>
    <State tone={isFailedJobResult(run.result) ? 'bad' : run.result === 'running' ? 'busy' : 'ok'}>
      {describeJobRun(run)}
    </State>
    <Reason text={run.message} />
  </>
);

const COLUMNS: Column<JobRun>[] = [
  {
    title: 'Run',
    cell: ({ scheduledAt, isManual }) => `${timeText(scheduledAt)}${isManual ? ' (manual)' : ''}`,
  },
  { title: 'Task', isMinor: true, cell: ({ task }) => task },
  { title: 'Host', cell: ({ host }) => <a href={links.host(host)}>{host}</a> },
  {
    title: 'Took',
    isMinor: true,
    cell: ({ startedAt, endedAt }) =>
      startedAt && endedAt && durationText(Date.parse(endedAt) - Date.parse(startedAt)),
  },
  { title: 'Result', cell: (run) => <Result run={run} /> },
];

export function Runs({ service: { id, name } }: { service: ServiceInfo }) {
  const {
    data: job,
    error,
    reload,
  } = useCall('GET /jobs/:service', { params: { service: id } }, [Math.floor(now.value / REFRESH_MS)]);
  return (
    <Section
      title="Runs"
      note="times are in this browser's time zone"
      actions={<a href={links.service(name, 'logs')}>Output</a>}
    >
      {error && <Failed error={error} retry={reload} />}
      {!error && !job && <Loading />}
      {job && (
        <>
          <Facts
            facts={[
              ['Schedule', <code key="schedule">{job.schedule}</code>],
              ['Time zone', job.timezone],
              ['Next run', job.next ? timeText(job.next) : 'none'],
              ['Timeout', durationText(job.timeoutMs)],
            ]}
          />
          <Table
            label="Runs"
            rows={job.runs}
            keyOf={({ scheduledAt, task, hostId }) => `${scheduledAt} ${task} ${hostId}`}
            columns={COLUMNS}
            empty={<Empty title="No runs yet" command={['shoal', 'job', 'run', name]} />}
          />
        </>
      )}
    </Section>
  );
}

export function RunNow({ service: { id, name }, onClose }: ActionProps) {
  const run = async () => void (await call('POST /jobs/:service/run', { params: { service: id } }));
  return (
    <ConfirmPlanned
      route="POST /jobs/:service/run/plan"
      input={{ params: { service: id } }}
      title={`Run ${name} now`}
      verb="Run now"
      command={['shoal', 'job', 'run', name]}
      run={run}
      onClose={onClose}
    >
      <p>
        The job runs once, and its schedule is unchanged. A scheduled run is skipped while this one is
        running.
      </p>
    </ConfirmPlanned>
  );
}
