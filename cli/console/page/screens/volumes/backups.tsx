/**
 * The backups on a schedule: the age of the last one, why a try has failed, and a button that makes one now.
 */

import { useState } from 'preact/hooks';
import type { BackupInfo } from '../../../../../protocol/base/contract/backups.ts';
import { describeBackups, truncateToSeconds } from '../../../../../protocol/base/formats/backups.ts';
import { formatBytes } from '../../../../../protocol/base/text/bytes.ts';
import { shortList } from '../../../../../protocol/base/text/few-of.ts';
import { beginOperation } from '../../connection/operation.ts';
import {
  Age,
  Button,
  type Column,
  ConfirmPlanned,
  links,
  now,
  Section,
  Sentence,
  State,
  Table,
  type Tone,
  useCall,
} from '../../parts/index.ts';

const REFRESH_MS = 3_000;

const TONES: Record<BackupInfo['state'], Tone> = {
  new: 'idle',
  ok: 'ok',
  running: 'busy',
  failed: 'warn',
  late: 'bad',
};

/** Resolves once the request is stored. The table shows the outcome. */
const begin = (name: string): Promise<void> =>
  beginOperation('POST /backups/:name/run', { params: { name }, body: {} });

function supersededRemarks(backups: BackupInfo['backups']): string[] {
  const times = backups.flatMap(({ at, dataAt = at, isSuperseded, supersededFor }) =>
    isSuperseded
      ? truncateToSeconds(dataAt) + (supersededFor ? ` (only ${supersededFor.join(', ')})` : '')
      : [],
  );
  return times.length > 0 ? [`Superseded, since you went back to other data: ${shortList(times)}`] : [];
}

const remarksOf = ({ error, last, leftOut, isHeld, backups, beforeRelease }: BackupInfo): string[] => [
  ...(beforeRelease ? ['Also backed up before each release'] : []),
  ...(error === null ? [] : [isHeld ? error : `The last attempt failed: ${error}`]),
  ...(last?.warning ? [`Old backups were not deleted: ${last.warning}`] : []),
  ...(last?.deleted?.length ? [`The last backup has deleted ${describeBackups(last.deleted)}`] : []),
  ...supersededRemarks(backups),
  ...leftOut.map(({ name, why }) => `${name} is skipped, since ${why}`),
];

const columnsOf = (ask: (name: string) => void): Column<BackupInfo>[] => [
  {
    title: 'Backup of',
    cell: ({ name, kind }) => (
      <>
        {kind === 'stack' ? <a href={links.stack(name)}>{name}</a> : <strong>{name}</strong>}{' '}
        <span class="muted">{kind === 'mesh' ? 'settings, users and secrets' : kind}</span>
      </>
    ),
  },
  {
    title: 'State',
    cell: (one) => (
      <>
        {one.isHeld ? <State tone="warn">paused</State> : <State tone={TONES[one.state]}>{one.state}</State>}
        {remarksOf(one).map((text) => (
          <p key={text} class="muted">
            <Sentence text={text} />
          </p>
        ))}
      </>
    ),
  },
  {
    title: 'Last',
    cell: ({ last, backups }) => (last ? <Age at={backups[0]?.dataAt ?? last.at} /> : 'never'),
  },
  { title: 'Size', isNumber: true, isMinor: true, cell: ({ last }) => last && formatBytes(last.bytes) },
  { title: 'Kept', isNumber: true, isMinor: true, cell: ({ count }) => count },
  { title: 'Next', isMinor: true, cell: ({ next }) => next && new Date(next).toLocaleString() },
  {
    title: 'To',
    isMinor: true,
    cell: ({ to, isOfMesh }) => (
      <>
        <code>{to}</code>
        {isOfMesh && <p class="muted">the mesh's repository</p>}
      </>
    ),
  },
  {
    title: '',
    isNumber: true,
    cell: ({ name, state }) => (
      <Button
        changes="admin"
        aria-label={`Back up now: ${name}`}
        disabled={state === 'running'}
        onClick={() => ask(name)}
      >
        Back up now
      </Button>
    ),
  },
];

export function Backups({ isShown }: { isShown: (backup: BackupInfo) => boolean }) {
  const [asked, setAsked] = useState<string | null>(null);
  const { data = [] } = useCall('GET /backups', {}, [Math.floor(now.value / REFRESH_MS), asked]);
  const usesMesh = data.some((one) => isShown(one) && one.isOfMesh);
  const rows = data.filter((one) => isShown(one) || (usesMesh && one.kind === 'mesh'));
  if (rows.length === 0) return null;
  return (
    <Section title="Backups">
      <Table label="Backups" rows={rows} keyOf={({ name }) => name} columns={columnsOf(setAsked)} />
      {asked !== null && (
        <ConfirmPlanned
          route="POST /backups/:name/run/plan"
          input={{ params: { name: asked } }}
          title={`Back up ${asked}`}
          verb="Make a backup"
          command={['shoal', 'backups', 'run', asked]}
          run={() => begin(asked)}
          onClose={() => setAsked(null)}
        >
          <p>A backup on request deletes no older one.</p>
        </ConfirmPlanned>
      )}
    </Section>
  );
}
