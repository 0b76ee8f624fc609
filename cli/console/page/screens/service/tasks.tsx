/** The tasks of one service or of a stack. */

import { useEffect } from 'preact/hooks';
import type { ServiceInfo, TaskInfo } from '../../../../../protocol/base/contract/api.ts';
import { restrictedUser } from '../../../../../protocol/base/formats/rights.ts';
import { durationText } from '../../../../../protocol/base/text/duration-text.ts';
import { isRestartable } from '../../../../base/words/restarting.ts';
import { restartHistory } from '../../../../base/words/restarts.ts';
import { link, mesh } from '../../connection/index.ts';
import { address, changeQuery } from '../../frame/links.ts';
import { whyNoChange } from '../../frame/view.ts';
import {
  Age,
  Button,
  byName,
  type Column,
  Empty,
  Failed,
  links,
  NoWrapWords,
  now,
  Reason,
  Section,
  Table,
  TaskStatus,
  useCall,
} from '../../parts/index.ts';
import { isGlobal } from '../../parts/tones.ts';

/** A longer list shows only this many rows at first, with the tasks that do not run before the others. */
const FIRST_ROWS = 50;

const isWell = ({ state }: TaskInfo): number => Number(state === 'running' || state === 'finished');

const ago = (time: string): string => durationText(now.value - Date.parse(time));

interface TasksProps {
  services: readonly ServiceInfo[];
  onRestart?: ((task: string) => void) | undefined;
}

export function Tasks({ services, onRestart }: TasksProps) {
  const hasEnded = address.value.query.has('exited');
  const isWhole = address.value.query.has('all');
  const all = useTasks(services, hasEnded);
  const tasks = all.tasks.toSorted(byName);
  const isCut = !isWhole && tasks.length > FIRST_ROWS;
  const shown = isCut ? tasks.toSorted((a, b) => isWell(a) - isWell(b)).slice(0, FIRST_ROWS) : tasks;
  const hasAddresses = shown.some(({ address, ports }) => address || ports.length > 0);
  const toggle = (
    <label class="row muted">
      <input type="checkbox" checked={hasEnded} onChange={() => changeQuery({ exited: !hasEnded })} />
      Show exited tasks
    </label>
  );
  return (
    <Section title="Tasks" actions={toggle}>
      {all.error ? (
        <Failed error={all.error} retry={all.reload} />
      ) : (
        <Table
          label="Tasks"
          rows={shown}
          keyOf={(task) => `${task.name} ${task.hostId} ${task.containerId ?? task.since}`}
          columns={columnsOf(services, onRestart).filter(({ title }) => hasAddresses || title !== 'Address')}
          empty={<NoTasks services={services} />}
        />
      )}
      {isCut && <Button onClick={() => changeQuery({ all: true })}>Show all {tasks.length} tasks</Button>}
    </Section>
  );
}

function NoTasks({ services: [first] }: Pick<TasksProps, 'services'>) {
  if (!first) return null;
  if (first.stopped) return <Empty title="No tasks">{first.name} is stopped.</Empty>;
  if (first.schedule !== undefined)
    return <Empty title="No tasks">{first.name} has tasks only while it runs.</Empty>;
  return isGlobal(first) ? (
    <Empty title="No tasks" command={['shoal', 'host', 'ls']}>
      No active host meets the constraints of {first.name}.
    </Empty>
  ) : (
    <Empty title="No tasks" command={['shoal', 'scale', `${first.name}=1`]}>
      {first.name} is scaled to 0.
    </Empty>
  );
}

function columnsOf(services: readonly ServiceInfo[], onRestart: TasksProps['onRestart']): Column<TaskInfo>[] {
  // The agent repeats the progress of an update at one task, and the page shows it above the table.
  const said = new Set(services.map(({ progress }) => progress));
  const reasonOf = (task: TaskInfo): string =>
    [task.message && !said.has(task.message) ? task.message : [], restartHistory(task, ago)]
      .flat()
      .join('; ');
  return [
    {
      title: 'Task',
      cell: ({ name, service }) => (
        <a href={links.service(service, 'placement', { task: name })} title="Why it runs there">
          {name}
        </a>
      ),
    },
    {
      title: 'Host',
      cell: ({ host }) => (host ? <a href={links.host(host)}>{host}</a> : <span class="muted">none</span>),
    },
    {
      title: 'State',
      cell: (task) => (
        <>
          <TaskStatus state={task.state} host={task.host} />
          <Reason text={reasonOf(task)} />
        </>
      ),
    },
    {
      title: 'Since',
      isMinor: true,
      cell: ({ since }) => <span class="muted one-line">{since && <Age at={since} />}</span>,
    },
    {
      title: 'Version',
      isMinor: true,
      cell: ({ version, isFormer, image }) => (
        <span class="one-line" title={image}>
          {version} {isFormer && <span class="muted">previous</span>}
        </span>
      ),
    },
    {
      title: 'Restarts',
      isMinor: true,
      cell: ({ restarts }) => restarts || <span class="muted">{restarts}</span>,
    },
    {
      title: 'Address',
      isMinor: true,
      cell: ({ address, ports }) => (
        <code class="muted">
          <NoWrapWords text={[address, ...ports].filter((part) => part).join(', ')} />
        </code>
      ),
    },
    { title: '', cell: (task) => <TaskActions task={task} onRestart={onRestart} /> },
  ];
}

const TaskActions = ({ task, onRestart }: Pick<TasksProps, 'onRestart'> & { task: TaskInfo }) => (
  <div class="task-actions">
    <a
      class="button quiet"
      href={links.logs({ of: task.name, ended: !isRestartable(task) && 1 })}
      aria-label={`Logs of ${task.name}`}
    >
      Logs
    </a>
    {isRestartable(task) && !(restrictedUser(link.value.user) && whyNoChange.value) && (
      <a class="button quiet" href={links.shell(task.name)} aria-label={`Shell in ${task.name}`}>
        Shell
      </a>
    )}
    {isRestartable(task) && onRestart && (
      <Button kind="quiet" changes aria-label={`Restart ${task.name}`} onClick={() => onRestart(task.name)}>
        Restart
      </Button>
    )}
  </div>
);

/** The live state does not tell when a stopping task ends. */
const AGAIN_MS = 2_000;

/**
 * Joins the live tasks of some services with those that must be asked for: stopping ones, and on request
 * exited ones.
 */
function useTasks(services: readonly ServiceInfo[], all: boolean) {
  const ids = new Set(services.map(({ id }) => id));
  const live = mesh.value?.tasks.filter(({ serviceId }) => ids.has(serviceId)) ?? [];
  const query = { service: [...ids].join(), all, old: true };
  const { data, error, reload } = useCall('GET /tasks', ids.size > 0 ? { query } : null, [
    live.map(({ key, state, containerId }) => key + state + containerId).join(),
  ]);
  const stopping = data?.filter(({ state }) => state === 'stopping') ?? [];
  useEffect(() => {
    const timer = stopping.length > 0 ? setTimeout(reload, AGAIN_MS) : undefined;
    return () => clearTimeout(timer);
  }, [data]);
  const others = live.filter((task) => !stopping.some(({ containerId }) => containerId === task.containerId));
  const tasks: TaskInfo[] = (all && data) || [...others, ...stopping];
  return { tasks, error: all ? error : undefined, reload };
}
