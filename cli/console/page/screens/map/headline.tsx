/** The top of the map: one sentence about the whole mesh, and below it the problems. */

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { TaskInfo } from '../../../../../protocol/base/contract/api.ts';
import type { Problem } from '../../../../../protocol/base/contract/problems.ts';
import type { MeshState } from '../../../../../protocol/base/contract/state.ts';
import { detailsCommand, type ProblemGroup } from '../../../../../protocol/base/formats/problem-groups.ts';
import { durationText } from '../../../../../protocol/base/text/duration-text.ts';
import { formatUtc } from '../../../../../protocol/base/words/volume-info.ts';
import { link } from '../../connection/index.ts';
import { isChangingHost } from '../../frame/view.ts';
import {
  Button,
  Command,
  commandLine,
  count,
  hostTone,
  Icon,
  isLive,
  listed,
  now,
  Sentence,
  TASK_TONES,
  type Tone,
} from '../../parts/index.ts';
import {
  Affected,
  GroupFixes,
  ProblemButtons,
  ProblemLines,
  problemGroups,
  screenOf,
  toneOf,
} from '../../parts/problem.tsx';
import { isAllServed, type LossSummary } from './losses.ts';
import { story } from './watch.ts';

/** On a phone the hosts must still be in the first screen. */
const mostProblems = (): number => (matchMedia('(max-width: 700px)').matches ? 0 : 3);

interface Said {
  tone: Tone;
  title: ComponentChildren;
  detail?: ComponentChildren;
  command?: string;
  effects?: Problem[];
  /** the problems whose buttons it offers */
  groups?: ProblemGroup[];
  /** it tells of a loss of hosts, and its detail has nothing of its problems */
  isStory?: boolean;
}

const Since = ({ at }: { at: number }) => <span aria-hidden="true"> · {durationText(now.value - at)}</span>;

/**
 * Returns why a task does not start, or '' if it is starting. The short pause after a host's loss does not
 * count.
 */
const obstacleOf = ({ state, message, obstacle }: TaskInfo): string =>
  TASK_TONES[state] === 'busy' ? '' : (obstacle ?? message ?? '');

function ofStory({ hosts, startAt, tasks, waiting, took }: LossSummary, mesh: MeshState): Said {
  const away = mesh.hosts.find(({ name, state }) => name === hosts[0] && state !== 'alive');
  const [lost, its] = [
    `${listed(hosts)} ${away ? hostTone(away)[1] : 'failed'}`,
    hosts.length === 1 ? 'its' : 'their',
  ];
  if (tasks === 0)
    return { tone: 'warn', title: `${lost}, no task ran there`, detail: 'The services are not affected.' };
  if (took)
    return {
      tone: isAllServed(mesh) ? 'ok' : 'warn',
      title: `${lost}, ${isAllServed(mesh) ? 'everything' : `${its} tasks`} running again ${took}`,
      detail: `${listed(hosts)} ran ${count(tasks, 'task')}. The other hosts have taken over.`,
    };
  const served = `${tasks - waiting.length} of ${count(tasks, 'task')} running again`;
  const stuck = waiting.filter(obstacleOf);
  const [first] = stuck;
  const names = listed((first ? stuck : waiting).map(({ name }) => name));
  const detail = (text: string) => (
    <>
      <Sentence text={`${text} · ${served}`} />
      <Since at={startAt} />
    </>
  );
  if (!first)
    return {
      tone: 'busy',
      title: `${lost}, ${count(waiting.length, 'task')} being replaced`,
      detail: detail(names),
    };
  const isOne = stuck.length === 1;
  const isData = stuck.every(({ service }) =>
    mesh.troubles.some(({ kind, subject }) => kind === 'waits-for-data' && subject.name === service),
  );
  return {
    tone: 'bad',
    title: `${lost}, ${names} ${isOne ? 'is waiting' : 'are waiting'}${isData ? ` for ${isOne ? 'its' : 'their'} data` : ''}`,
    detail: detail(`${first.name}: ${obstacleOf(first)}`),
    command: commandLine(['shoal', 'why', first.name]),
  };
}

const ofGroup = (group: ProblemGroup): Said => ({
  tone: toneOf(group),
  title: (
    <a href={screenOf(group.cause)}>
      <Sentence text={group.cause.text} />
    </a>
  ),
  detail: <ProblemLines problem={group.cause} />,
  command: detailsCommand(group),
  effects: group.effects,
  groups: [group],
});

function ofCalm({ hosts, services, tasks }: MeshState): Said {
  const running = tasks.filter(({ state }) => state === 'running').length;
  const heard = new Set(hosts.filter(({ state }) => state === 'alive').map(({ id }) => id));
  const open = tasks.filter(
    ({ state, hostId }) => TASK_TONES[state] !== 'idle' && !(state === 'running' && heard.has(hostId ?? '')),
  );
  const stacks = new Set(services.flatMap(({ stack }) => stack ?? [])).size;
  const alive = count(heard.size, 'host');
  if (services.length === 0)
    return {
      tone: 'idle',
      title: `${alive}, and nothing is running yet`,
      detail: 'Deploy a compose file, and its tasks appear here.',
      command: 'shoal deploy -f compose.yaml shop',
    };
  const detail = `${count(running, 'task')} of ${count(services.length, 'service')}${stacks > 0 ? ` in ${count(stacks, 'stack')}` : ''}, on ${alive}`;
  if (open.length > 0) return { tone: 'busy', title: `Waiting for ${count(open.length, 'task')}`, detail };
  const stopped = services.filter((one) => one.stopped).length;
  if (running === 0) return { tone: 'idle', title: 'No task is running', detail };
  const title =
    stopped > 0 ? `Nothing is wrong; ${count(stopped, 'service')} stopped` : 'Everything is running';
  return { tone: 'ok', title, detail };
}

const ofOldView = ({ title }: Said): Said => ({
  tone: isChangingHost.value ? 'busy' : 'idle',
  title: isChangingHost.value
    ? `${link.value.host} is not responding, looking for another host`
    : 'Not connected',
  detail: <>Last known: {title}</>,
});

/**
 * True if the summary of a loss already covers this problem: it is about one of its hosts or waiting tasks.
 */
const isTold = ({ kind, subject }: Problem, { hosts, waiting }: LossSummary): boolean =>
  subject.type === 'host'
    ? hosts.includes(subject.name)
    : ['tasks-missing', 'waits-for-data'].includes(kind) &&
      waiting.some(({ service }) => service === subject.name);

const Line = ({
  tone,
  title,
  detail,
  command,
  effects = [],
  groups = [],
  isStory,
  isHead,
}: Said & { isHead?: boolean }) => (
  <div class={`${isHead ? 'headline' : 'trouble'} tone-${tone}`}>
    <Icon name={isHead && tone === 'ok' ? 'check' : tone} />
    <div>
      <strong role={isHead ? 'status' : undefined}>{title}</strong>
      <div class="muted">{detail}</div>
      {isStory &&
        groups.map(({ cause: { key, subject, mutedUntil } }) =>
          mutedUntil ? (
            <p key={key} class="muted">{`${subject.name} is muted until ${formatUtc(mutedUntil)}`}</p>
          ) : null,
        )}
      <Affected effects={effects} />
      {groups.map((group) => (
        <GroupFixes key={group.cause.key} group={group} />
      ))}
    </div>
    <div class="row">
      {groups.map((group) => (
        <ProblemButtons key={group.cause.key} group={group} />
      ))}
      {command && <Command words={command} />}
    </div>
  </div>
);

export function Headline({ mesh }: { mesh: MeshState }) {
  const [showsAll, setShowsAll] = useState(false);
  const told = story.value;
  const most = mostProblems();
  const groups = problemGroups.value.filter(({ cause }) => told && isTold(cause, told));
  const lines = problemGroups.value.filter((group) => !groups.includes(group)).map(ofGroup);
  if (told) {
    const effects = groups.flatMap((group) => group.effects).filter((effect) => !isTold(effect, told));
    // Show a loss that the mesh has recovered from below the current problems.
    const place = told.took && !isAllServed(mesh) ? lines.length : 0;
    lines.splice(place, 0, { ...ofStory(told, mesh), effects, groups, isStory: true });
  }
  const [head = ofCalm(mesh), ...rest] = lines;
  return (
    <section class="troubles" aria-label="State of the mesh">
      <Line {...(isLive.value ? head : ofOldView(head))} isHead />
      {(showsAll ? rest : rest.slice(0, most)).map((line, at) => (
        <Line key={at} {...line} />
      ))}
      {rest.length > most && (
        <Button kind="quiet" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Show fewer' : `Show ${rest.length - most} more`}
        </Button>
      )}
    </section>
  );
}
