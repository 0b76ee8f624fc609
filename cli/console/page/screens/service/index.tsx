/** The screen of a service: its tabs, and the changes that it offers. */

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ServiceInfo, TaskInfo } from '../../../../../protocol/base/contract/api.ts';
import { ChangeImage } from '../../actions/image.tsx';
import { OutcomeOf } from '../../actions/outcome.tsx';
import { Restart, RunAgain } from '../../actions/restart.tsx';
import { Rollback } from '../../actions/rollback.tsx';
import { Scale } from '../../actions/scale.tsx';
import { StopButtons } from '../../actions/stop.tsx';
import { UsageCharts } from '../../charts/index.tsx';
import { mesh } from '../../connection/index.ts';
import {
  Button,
  changeQuery,
  Empty,
  links,
  Page,
  type ScreenProps,
  Section,
  ServiceStatus,
} from '../../parts/index.ts';
import { tasksByService } from '../../parts/state.tsx';
import { hasJobMode, isGlobal } from '../../parts/tones.ts';
import { Logs } from '../logs/logs.tsx';
import { Overview } from './overview.tsx';
import { Placement } from './placement.tsx';
import { RunNow } from './runs.tsx';
import './service.css';
import { Settings } from './settings.tsx';
import { Versions } from './versions.tsx';

const TABS = {
  '': 'Overview',
  logs: 'Logs',
  usage: 'Usage',
  versions: 'Versions',
  placement: 'Placement',
  settings: 'Settings',
};

type Action =
  | { kind: 'scale' | 'image' | 'again' | 'now' }
  | { kind: 'restart'; task?: string }
  | { kind: 'rollback'; to?: number };

export function Screen({ name, ...rest }: ScreenProps) {
  const service = mesh.value?.services.find((one) => one.name === name || one.id === name);
  if (service) return <Service key={service.id} service={service} {...rest} />;
  return (
    <Page title={name} kind="Service" crumbs={[{ label: 'Stacks', href: links.stack('') }]}>
      <Empty title="There is no such service" command={['shoal', 'service', 'ls']}>
        The service may have been removed. The <a href={links.timeline({ service: name })}>timeline</a> shows
        what has happened.
      </Empty>
    </Page>
  );
}

function Service({ service, tab: asked, query }: Omit<ScreenProps, 'name'> & { service: ServiceInfo }) {
  const [action, setAction] = useState<Action | null>(null);
  const { id, name, stack } = service;
  const tab = Object.hasOwn(TABS, asked) ? (asked as keyof typeof TABS) : '';
  const content: Record<keyof typeof TABS, () => ComponentChildren> = {
    '': () => <Overview service={service} onRestart={(task) => setAction({ kind: 'restart', task })} />,
    logs: () => <Logs of={name} />,
    usage: () => (
      <Section title="Past usage">
        <UsageCharts service={name} />
      </Section>
    ),
    versions: () => <Versions service={service} onRollback={(to) => setAction({ kind: 'rollback', to })} />,
    placement: () => <Placement service={service} task={query.get('task') ?? ''} />,
    settings: () => <Settings service={service} />,
  };
  return (
    <Page
      title={name}
      kind="Service"
      crumbs={[
        { label: 'Stacks', href: links.stack('') },
        ...(stack ? [{ label: stack, href: links.stack(stack) }] : []),
      ]}
      status={<ServiceStatus service={service} />}
      actions={<Buttons service={service} begin={setAction} />}
      tabs={Object.entries(TABS).map(([key, label]) => ({
        label,
        href: links.service(name, key),
        isCurrent: key === tab,
      }))}
      fills={tab === 'logs'}
    >
      <OutcomeOf id={id} />
      {content[tab]()}
      {query.has('rollback') && (
        <Rollback
          service={service}
          to={Number(query.get('to')) || undefined}
          onClose={() => changeQuery({ rollback: false, to: null })}
        />
      )}
      {action && <ActionDialog action={action} service={service} onClose={() => setAction(null)} />}
    </Page>
  );
}

function Buttons({ service, begin }: { service: ServiceInfo; begin: (action: Action) => void }) {
  const tasks = tasksByService.value.get(service.id) ?? [];
  const isOver = ({ state, exitCode }: TaskInfo) =>
    state === 'finished' || (state === 'failed' && exitCode != null);
  const hasEnded = tasks.length > 0 && tasks.every(isOver);
  const button = (kind: Action['kind'], label: string) => (
    <Button changes onClick={() => begin({ kind })}>
      {label}
    </Button>
  );
  return (
    <>
      {!isGlobal(service) && service.schedule === undefined && button('scale', 'Scale')}
      {service.schedule !== undefined && button('now', 'Run now')}
      {service.schedule === undefined &&
        (hasJobMode(service) || hasEnded ? button('again', 'Run again') : button('restart', 'Restart'))}
      {button('rollback', 'Roll back')}
      {button('image', 'Change image')}
      <StopButtons id={service.id} name={service.name} services={[service]} />
    </>
  );
}

function ActionDialog({ action, ...props }: { action: Action; service: ServiceInfo; onClose: () => void }) {
  if (action.kind === 'restart') return <Restart {...props} task={action.task} />;
  if (action.kind === 'rollback') return <Rollback {...props} to={action.to} />;
  const Dialog = { scale: Scale, image: ChangeImage, again: RunAgain, now: RunNow }[action.kind];
  return <Dialog {...props} />;
}
