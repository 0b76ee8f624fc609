/** The list of all stacks and services, and the screen of one stack. */

import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import { shortImageName } from '../../../../../protocol/base/formats/image-name.ts';
import { OutcomeOf } from '../../actions/outcome.tsx';
import { StackRollback } from '../../actions/stack-rollback.tsx';
import { StopButtons } from '../../actions/stop.tsx';
import { mesh } from '../../connection/index.ts';
import {
  Button,
  byName,
  changeQuery,
  count,
  Empty,
  links,
  listed,
  NoWrapWords,
  Page,
  Reason,
  type ScreenProps,
  Section,
  ServiceStatus,
  Table,
} from '../../parts/index.ts';
import { tasksByService } from '../../parts/state.tsx';
import { Risks } from '../map/risks.tsx';
import { AutoUpdatesOf } from '../service/auto-updates.tsx';
import { volumesOf } from '../service/overview.tsx';
import { Drills } from '../volumes/drills.tsx';
import { ComposeFile, Deploys } from './past.tsx';
import { StackProtection } from './protection.tsx';
import '../service/service.css';
import { hasUpdateProblem, ProblemsOf, Update } from '../service/problems.tsx';
import { Tasks } from '../service/tasks.tsx';
import './stack.css';
import { Backups } from '../volumes/backups.tsx';

const TABS = { '': 'Overview', deploys: 'Deploys', file: 'Compose file' };

export function Screen({ name, tab, query }: ScreenProps) {
  const all = mesh.value?.services.toSorted(byName) ?? [];
  return name ? (
    <Stack
      name={name}
      query={query}
      tab={Object.hasOwn(TABS, tab) ? tab : ''}
      services={all.filter(({ stack }) => stack === name)}
    />
  ) : (
    <Stacks services={all} />
  );
}

function Stacks({ services }: { services: ServiceInfo[] }) {
  const stacks = [...Map.groupBy(services, ({ stack }) => stack)].sort(
    ([a], [b]) => Number(a === null) - Number(b === null),
  );
  return (
    <Page
      title="Stacks"
      status={services.length > 0 && <span class="muted">{count(services.length, 'service')}</span>}
    >
      {services.length === 0 && (
        <Empty title="No services yet" command={['shoal', 'deploy']}>
          Deploy a compose file from its folder, and its services appear here.
        </Empty>
      )}
      {stacks.map(([stack, members]) => (
        <Section
          key={stack ?? ''}
          title={stack ?? 'Without a stack'}
          note={`${count(members.length, 'service')}${members[0]?.cloneOf ? `, isolated clone of ${members[0].cloneOf}` : ''}`}
          actions={
            stack && (
              <a href={links.stack(stack)} aria-label={`Open stack ${stack}`}>
                Open stack
              </a>
            )
          }
        >
          <Services label={`Services ${stack ? `of ${stack}` : 'without a stack'}`} services={members} />
        </Section>
      ))}
    </Page>
  );
}

function Stack({ name, tab, query, services }: ScreenProps & { services: ServiceInfo[] }) {
  const setRollback = (rollback: boolean) => changeQuery({ rollback });
  const head = { title: name, kind: 'Stack', crumbs: [{ label: 'Stacks', href: links.stack('') }] };
  if (services.length === 0)
    return (
      <Page {...head}>
        <Empty title="There is no such stack" command={['shoal', 'stack', 'ls']}>
          A stack exists for as long as it has a service.
        </Empty>
      </Page>
    );
  const { cloneOf, expiresAt } = services[0]!;
  const status = cloneOf
    ? `isolated clone of ${cloneOf}`
    : expiresAt && `expires on ${expiresAt.slice(0, 10)}`;
  return (
    <Page
      {...head}
      status={status && <span class="muted">{status}</span>}
      actions={
        <>
          <a class="button" href={links.logs({ of: `stack:${name}` })}>
            Logs
          </a>
          <Button changes onClick={() => setRollback(true)}>
            Roll back
          </Button>
          <StopButtons id={`stack:${name}`} name={name} services={services} />
        </>
      }
      tabs={Object.entries(TABS).map(([key, label]) => ({
        label,
        href: links.stack(name, key),
        isCurrent: key === tab,
      }))}
    >
      <OutcomeOf id={`stack:${name}`} />
      {query.has('rollback') && <StackRollback stack={name} onClose={() => setRollback(false)} />}
      {tab === '' && <Overview name={name} services={services} />}
      {tab === 'deploys' && <Deploys stack={name} services={services} />}
      {tab === 'file' && <ComposeFile stack={name} services={services} />}
    </Page>
  );
}

function Overview({ name, services }: { name: string; services: ServiceInfo[] }) {
  const volumes = volumesOf(services);
  return (
    <>
      {services.map(({ id }) => (
        <OutcomeOf key={id} id={id} />
      ))}
      <ProblemsOf services={services} />
      {services
        .filter((service) => !hasUpdateProblem(service))
        .map((service) => (
          <Update key={service.id} service={service} title={`Update of ${service.name}`} />
        ))}
      <Section title="Services">
        <Services label="Services" services={services} />
      </Section>
      <Tasks key={name} services={services} />
      <AutoUpdatesOf services={services} />
      {volumes.length > 0 && <StackProtection volumes={volumes} />}
      <Backups isShown={({ stack }) => stack === name} />
      <Drills stack={name} />
      <Risks stack={name} />
    </>
  );
}

function Services({ label, services }: { label: string; services: ServiceInfo[] }) {
  const tasks = tasksByService.value;
  const hostsOf = (id: string): string[] =>
    [
      ...new Set(tasks.get(id)?.flatMap(({ host, state }) => (host && state === 'running' ? host : []))),
    ].sort();
  return (
    <div class="table services">
      <Table
        label={label}
        rows={services}
        keyOf={({ id }) => id}
        columns={[
          {
            title: 'Service',
            cell: ({ name, mode }) => (
              <>
                <a href={links.service(name)}>{name}</a>{' '}
                {mode.startsWith('global') && <span class="service-mode">global</span>}
              </>
            ),
          },
          {
            title: 'State',
            cell: (service) => (
              <>
                <ServiceStatus service={service} />
                <Reason text={service.progress ?? service.message} />
              </>
            ),
          },
          {
            title: 'Image',
            isMinor: true,
            cell: ({ image }) => (
              <code>
                <NoWrapWords text={shortImageName(image)} />
              </code>
            ),
          },
          { title: 'Hosts', isMinor: true, cell: ({ id }) => <NoWrapWords text={listed(hostsOf(id))} /> },
          {
            title: 'Ports',
            isMinor: true,
            cell: ({ ports }) => (
              <code class="muted">
                <NoWrapWords text={ports.join(', ')} />
              </code>
            ),
          },
        ]}
      />
    </div>
  );
}
