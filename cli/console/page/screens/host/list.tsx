/** The list of all hosts. */

import type { HostInfo } from '../../../../../protocol/base/contract/api.ts';
import { describeReachability } from '../../../../../protocol/base/words/sites.ts';
import { byName, type Column, count, HostStatus, links, Page, Section, Table } from '../../parts/index.ts';
import { LastHeard, LoadBars } from './load.tsx';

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

export function Hosts({ hosts }: { hosts: HostInfo[] }) {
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
