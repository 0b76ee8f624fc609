/** One host: its facts, load, tasks and observers. */
import './host.css';
import type { HostInfo, TaskInfo } from '../../../../../protocol/base/contract/api.ts';
import type { MeshState, WithListKey } from '../../../../../protocol/base/contract/state.ts';
import { restrictedUser } from '../../../../../protocol/base/formats/rights.ts';
import { formatBytes } from '../../../../../protocol/base/text/bytes.ts';
import { describeReachability } from '../../../../../protocol/base/words/sites.ts';
import { strainText } from '../../../../../protocol/base/words/strain.ts';
import { UsageCharts } from '../../charts/index.tsx';
import { link, mesh } from '../../connection/index.ts';
import { address, changeQuery } from '../../frame/links.ts';
import {
  Age,
  byName,
  type Column,
  count,
  Empty,
  Facts,
  HostStatus,
  links,
  Notice,
  Page,
  Problems,
  Reason,
  type ScreenProps,
  Section,
  Sentence,
  Table,
  TaskStatus,
} from '../../parts/index.ts';
import { Logs } from '../logs/logs.tsx';
import { Choice } from '../streams/controls.tsx';
import { DrainProgress, HostActions } from './actions.tsx';
import { cores, LastHeard, LoadBars } from './load.tsx';

const CRUMBS = [{ label: 'Hosts', href: links.host('') }];

export function Screen({ name }: ScreenProps) {
  const { hosts } = mesh.value!;
  if (name === '') return <Hosts hosts={hosts} />;
  // A host that has left may have had the same name.
  const named = hosts.filter((one) => one.name === name || one.id === name);
  const host = named.find(({ state }) => state !== 'left') ?? named[0];
  if (!host)
    return (
      <Page title={name} kind="Host" crumbs={CRUMBS}>
        <Empty title="The mesh has no such host" command={['shoal', 'host', 'ls']}>
          The map shows all hosts.
        </Empty>
      </Page>
    );
  return <HostPage host={host} />;
}

function HostPage({ host }: { host: HostInfo }) {
  const isSilent = host.state !== 'alive';
  const actions = (
    <>
      <a class="button" href={links.timeline({ host: host.name })}>
        Events
      </a>
      <a class="button" href={links.map({ whatif: host.name })}>
        What if
      </a>
      {host.state !== 'left' && <HostActions host={host} />}
    </>
  );
  return (
    <Page title={host.name} kind="Host" crumbs={CRUMBS} status={<HostStatus host={host} />} actions={actions}>
      <Problems about={(subject) => subject.type === 'host' && subject.name === host.name} />
      {host.demotion && (
        <Notice tone="warn">
          <Sentence text={host.demotion} />
        </Notice>
      )}
      <DrainProgress host={host} />
      <Section
        title="Load"
        note={
          host.load && (isSilent ? 'as last reported' : 'the marker shows how much the tasks have reserved')
        }
      >
        <div class="loads">
          <LoadBars host={host} />
        </div>
      </Section>
      <Section title="Tasks">
        <Table
          label="Tasks"
          rows={tasksOf(host, mesh.value!)}
          keyOf={({ key }) => key}
          columns={TASK_COLUMNS}
          empty={<Empty title={`No task is running on ${host.name}`}>{whyEmpty(host)}</Empty>}
        />
      </Section>
      <Section title="Past usage">
        <UsageCharts host={host.name} />
      </Section>
      <div class="columns">
        <Section title="Details">
          <HostFacts host={host} />
        </Section>
        <Observers host={host} />
      </div>
      <HostLog host={host} />
    </Page>
  );
}

/** Also lists the tasks that wait for data of this host. */
function tasksOf({ id }: HostInfo, { tasks, volumes }: MeshState) {
  const bound = volumes.flatMap(({ hostId, usedBy }) => (hostId === id ? usedBy : []));
  return tasks
    .filter(({ hostId, service }) => hostId === id || (hostId === null && bound.includes(service)))
    .sort(byName);
}

function whyEmpty({ state, availability }: HostInfo): string {
  if (state !== 'alive') return 'The host accepts tasks again once its agent answers.';
  return availability === 'active'
    ? 'The host is considered for every new task.'
    : 'Activate the host to let it accept tasks again.';
}

const TRAFFIC = {
  encrypted: 'encrypted',
  mixed: 'switching encryption on or off',
  plain: 'not encrypted',
  'cut-off': 'cut off, since the host cannot encrypt',
};

function encryptionText({ encryption }: HostInfo): string {
  const { traffic = 'plain', wireGuard } = encryption ?? {};
  const by = wireGuard === 'kernel' ? " (the kernel's WireGuard)" : wireGuard ? ` (${wireGuard})` : '';
  return TRAFFIC[traffic] + by;
}

const HostFacts = ({ host }: { host: HostInfo }) => (
  <Facts
    facts={[
      ['Address', host.address && `${host.address}:${host.port}`],
      ['Strain', strainText(host.strain)],
      ['Site', host.site],
      ['Reached', describeReachability({ ...host, rttMs: null })],
      ['Engine', host.engine],
      ['Overlay network', encryptionText(host)],
      ['shoal', [host.version, host.build && `(${host.build})`].join(' ').trim()],
      ['Availability', host.state !== 'alive' && host.availability],
      ['Link', host.self ? 'This view comes from this host' : <LastHeard key="heard" host={host} />],
      ['Round trip', host.state === 'alive' && host.rttMs !== null && `${host.rttMs} ms`],
      ['Clock offset', host.state === 'alive' && host.clockOffsetMs !== null && `${host.clockOffsetMs} ms`],
      [
        'Labels',
        Object.entries(host.labels)
          .map(
            ([key, value]) => `${key}=${value}${host.unconfirmed?.includes(key) ? ' (not confirmed)' : ''}`,
          )
          .join(', '),
      ],
      [
        'Confirmed for secrets',
        Object.entries(host.confirmed ?? {})
          .map((pair) => pair.join('='))
          .join(', '),
      ],
    ]}
  />
);

const reservedText = ({ reserved }: TaskInfo): string =>
  [reserved?.nanoCpus && cores(reserved.nanoCpus), reserved?.memoryBytes && formatBytes(reserved.memoryBytes)]
    .filter(Boolean)
    .join(', ') || '–';

const TASK_COLUMNS: Column<WithListKey<TaskInfo>>[] = [
  { title: 'Task', cell: ({ name, service }) => <a href={links.service(service)}>{name}</a> },
  {
    title: 'State',
    cell: ({ state, host, message }) => (
      <>
        <TaskStatus state={state} host={host} />
        <Reason text={message} />
      </>
    ),
  },
  { title: 'Image', cell: ({ image }) => image, isMinor: true },
  { title: 'Reserved', cell: reservedText, isMinor: true },
  { title: 'Restarts', cell: ({ restarts }) => restarts ?? '–', isNumber: true, isMinor: true },
  { title: 'Changed', cell: ({ since }) => since && <Age at={since} />, isNumber: true },
];

const Observers = ({ host }: { host: HostInfo }) => (
  <Section title="Observers" note="these hosts monitor this one, and decide together whether it has failed">
    <Table
      label="Observers"
      rows={host.observers}
      keyOf={(observer) => observer.host}
      columns={[
        { title: 'Host', cell: (observer) => <a href={links.host(observer.host)}>{observer.host}</a> },
        { title: 'Reports', cell: ({ says }) => says },
      ]}
      empty={
        <Empty title="No other host monitors this one" command={['shoal', 'host', 'add', 'USER@ADDRESS']}>
          With a second host, tasks survive the loss of this one.
        </Empty>
      }
    />
  </Section>
);

const COLUMNS: Column<HostInfo>[] = [
  { title: 'Host', cell: ({ name }) => <a href={links.host(name)}>{name}</a> },
  { title: 'State', cell: (host) => <HostStatus host={host} /> },
  { title: 'Tasks', cell: ({ tasks }) => tasks, isNumber: true },
  {
    title: 'Load',
    cell: (host) => (
      <div class="box-load">
        {host.state === 'alive' ? <LoadBars host={host} isBrief /> : <LastHeard host={host} />}
      </div>
    ),
    isMinor: true,
  },
  { title: 'Address', cell: ({ address }) => address, isMinor: true },
  { title: 'shoal', cell: ({ version }) => version, isMinor: true },
];

const SITE_COLUMNS: Column<HostInfo>[] = [
  { title: 'Site', cell: ({ site }) => site ?? '–' },
  { title: 'Reached', cell: (host) => describeReachability(host) || '–', isMinor: true },
];

function Hosts({ hosts }: { hosts: HostInfo[] }) {
  const present = hosts.filter(({ state }) => state !== 'left').sort(byName);
  const columns = present.some(({ site }) => site) ? [...COLUMNS, ...SITE_COLUMNS] : COLUMNS;
  return (
    <Page title="Hosts">
      <Section title={count(present.length, 'host')}>
        <Table label="Hosts" rows={present} keyOf={({ id }) => id} columns={columns} />
      </Section>
    </Page>
  );
}

/** The log of a host's agent or proxy, which only admins may read. */
function HostLog({ host }: { host: HostInfo }) {
  const source = address.value.query.get('log') ?? '';
  const { isReadOnly, user } = link.value;
  if (isReadOnly || restrictedUser(user) || host.state === 'left') return null;
  const choice = (
    <Choice
      label="Log of"
      value={source}
      options={[
        ['', 'Agent'],
        ['proxy', 'Proxy'],
      ]}
      onChange={(log) => changeQuery({ log })}
    />
  );
  return (
    <Section title="Log" actions={choice}>
      <Logs of={{ host: host.id, proxy: source === 'proxy' }} />
    </Section>
  );
}
