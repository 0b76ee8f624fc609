/** The logs screen. Its address holds the names and the filter. */

import { useMemo } from 'preact/hooks';
import type { MeshState } from '../../../../../protocol/base/contract/state.ts';
import { mesh } from '../../connection/index.ts';
import { isOwnStack } from '../../frame/view.ts';
import {
  compareNames,
  Empty,
  Facts,
  Loading,
  links,
  navigate,
  Page,
  type ScreenProps,
  Section,
} from '../../parts/index.ts';
import { filterInAddress, Logs, queryOf } from './logs.tsx';

interface Group {
  title: string;
  names: string[];
}

const sorted = (names: string[]): string[] => [...new Set(names)].sort(compareNames);

const groupsOf = ({ services, hosts }: MeshState): Group[] => [
  {
    title: 'Stacks',
    names: sorted(services.flatMap(({ stack }) => (stack && isOwnStack(stack) ? `stack:${stack}` : []))),
  },
  {
    title: 'Services',
    names: sorted(services.flatMap(({ name, stack }) => (isOwnStack(stack) ? name : []))),
  },
  {
    title: 'Hosts',
    names: sorted(hosts.flatMap(({ name, state }) => (state === 'left' ? [] : `host:${name}`))),
  },
];

const bare = (name: string): string => name.replace(/^(stack|host):/, '');

export function Screen({ query }: ScreenProps) {
  const names = [...new Set((query.get('of') ?? '').split(',').filter(Boolean))];
  if (names.length === 0)
    return (
      <Page title="Logs">
        <Chooser />
      </Page>
    );
  return (
    <Page
      title="Logs"
      fills
      actions={
        <Sources
          names={names}
          onChange={(next) => navigate(links.logs({ of: next.join(), ...queryOf(filterInAddress()) }))}
        />
      }
    >
      <Logs of={names.join()} />
    </Page>
  );
}

function Chooser() {
  if (!mesh.value) return <Loading />;
  if (mesh.value.services.length === 0)
    return (
      <Empty title="No services yet" command={['shoal', 'deploy']}>
        Deploy a compose file, and the output of its tasks appears here.
      </Empty>
    );
  const groups = groupsOf(mesh.value).filter(({ names }) => names.length > 0);
  const choices = (names: string[]) => (
    <div class="row">
      {names.map((name) => (
        <a key={name} class="button" href={links.logs({ of: name })}>
          {bare(name)}
        </a>
      ))}
    </div>
  );
  return (
    <Section
      title="Choose the logs to read"
      note="You can add more afterwards. Their lines are merged by time."
    >
      <div class="log-choices">
        <Facts facts={groups.map(({ title, names }) => [title, choices(names)])} />
      </div>
    </Section>
  );
}

/** Shows the chosen names, and adds others. A task replaces its service, which would include it. */
function Sources({ names, onChange }: { names: string[]; onChange(names: string[]): void }) {
  const state = mesh.value;
  const groups = useMemo(() => (state ? groupsOf(state) : []), [state?.services, state?.hosts]);
  const tasks = state?.tasks.filter(({ service }) => names.includes(service)) ?? [];
  const add = (select: HTMLSelectElement): void => {
    const name = select.value;
    const whole = tasks.find((task) => task.name === name)?.service;
    select.value = '';
    onChange([...names.filter((each) => each !== whole), name]);
  };
  const offered = [...groups, { title: 'Only one task', names: sorted(tasks.map(({ name }) => name)) }]
    .map((group) => ({ ...group, names: group.names.filter((name) => !names.includes(name)) }))
    .filter((group) => group.names.length > 0);
  return (
    <div class="log-sources">
      {names.map((name) => (
        <span key={name} class="log-chip">
          {name.replace(/^(stack|host):/, '$1 ')}
          <button
            type="button"
            aria-label={`Remove ${bare(name)}`}
            onClick={() => onChange(names.filter((each) => each !== name))}
          >
            ×
          </button>
        </span>
      ))}
      <select aria-label="Add logs" onChange={(event) => add(event.currentTarget)}>
        <option value="">Add…</option>
        {offered.map((group) => (
          <optgroup key={group.title} label={group.title}>
            {group.names.map((name) => (
              <option key={name} value={name}>
                {bare(name)}
              </option>
            ))}
          </optgroup>
        ))}
      </select>
    </div>
  );
}
