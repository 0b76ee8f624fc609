/** Domains, secrets and configs by name. The console never gets the content of a secret or config. */

import type { StoredFile } from '../../../../../protocol/base/contract/files.ts';
import { formatBytes } from '../../../../../protocol/base/text/bytes.ts';
import { mesh } from '../../connection/index.ts';
import { address } from '../../frame/links.ts';
import {
  Age,
  type Column,
  Empty,
  links,
  Page,
  type ScreenProps,
  Section,
  State,
  Table,
} from '../../parts/index.ts';
import { OnlyNamed, ServiceLinks } from '../../parts/named.tsx';
import { Domains } from './domains.tsx';

const KINDS = {
  secret: {
    title: 'Secrets',
    note: 'values are never shown',
    command: ['shoal', 'secret', 'set', 'db_password'],
  },
  config: { title: 'Configs', note: '', command: ['shoal', 'config', 'set', 'nginx.conf', './nginx.conf'] },
};

const COLUMNS: Column<StoredFile>[] = [
  { title: 'Name', cell: ({ name }) => <strong>{name}</strong> },
  { title: 'Used by', cell: ({ services }) => <ServiceLinks names={services} /> },
  {
    title: 'From',
    isMinor: true,
    cell: ({ stack }) =>
      stack === null ? <span class="muted">a command</span> : <a href={links.stack(stack)}>stack {stack}</a>,
  },
  { title: 'Changed', cell: ({ at }) => <Age at={at} /> },
];

/** The size of a secret would tell the length of a password to anybody who sees the screen. */
const SIZE: Column<StoredFile> = {
  title: 'Size',
  isNumber: true,
  isMinor: true,
  cell: (file) => formatBytes(file.bytes),
};

const NEW_PASSWORD =
  'first change it in the backup repository with "restic key passwd", and then set the new value';

const EXPOSED: Column<StoredFile> = {
  title: 'Exposed',
  cell: ({ exposedTo, isBackupPassword }) =>
    exposedTo && (
      <State tone="bad">{`${exposedTo.join(', ')} could read the value before being removed from the mesh: ${isBackupPassword ? NEW_PASSWORD : 'set a new value'}`}</State>
    ),
};

function Files({ kind, files }: { kind: keyof typeof KINDS; files: StoredFile[] }) {
  const { title, note, command } = KINDS[kind];
  const exposed = files.some(({ exposedTo }) => exposedTo) ? [EXPOSED] : [];
  return (
    <Section title={title} note={note}>
      <Table
        label={title}
        rows={files}
        keyOf={({ name }) => name}
        columns={kind === 'config' ? [...COLUMNS, SIZE] : [...COLUMNS, ...exposed]}
        empty={
          <Empty title={`No ${kind}s`} command={command}>
            Define one in a compose file, or store one:
          </Empty>
        }
      />
    </Section>
  );
}

const TITLES: Record<string, string> = { domains: 'Domains', secrets: 'Secrets and configs' };

export function Screen({ query }: ScreenProps) {
  const name = query.get('name');
  const { screen } = address.value;
  const [hasDomains, hasFiles] = [screen !== 'secrets', screen !== 'domains'];
  const isShown = (one: { name: string }): boolean => name === null || one.name === name;
  const domains = (hasDomains && mesh.value?.domains.filter(isShown)) || [];
  const files = (hasFiles && mesh.value?.files.filter(isShown)) || [];
  return (
    <Page title={TITLES[screen] ?? 'Domains, secrets and configs'}>
      <OnlyNamed name={name} all={`#/${screen}`} />
      {name !== null && domains.length + files.length === 0 && <Empty title="Nothing matches this name" />}
      {hasDomains && (name === null || domains.length > 0) && <Domains domains={domains} />}
      {(['secret', 'config'] as const).map((kind) => {
        const own = files.filter((file) => file.kind === kind);
        return hasFiles && (name === null || own.length > 0) && <Files key={kind} kind={kind} files={own} />;
      })}
    </Page>
  );
}
