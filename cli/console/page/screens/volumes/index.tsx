/** The volumes: where their copies are, which services use them, and their sizes. */

import { useState } from 'preact/hooks';
import type {
  StandbyListRow,
  VolumeCopy,
  VolumeInfo,
} from '../../../../../protocol/base/contract/volume-info.ts';
import { formatBytes } from '../../../../../protocol/base/text/bytes.ts';
import {
  describeDeletion,
  isListedUnderOriginal,
  otherCopyCount,
} from '../../../../../protocol/base/words/volume-copies.ts';
import { describeVolumeCopy, longPauseWarning } from '../../../../../protocol/base/words/volume-info.ts';
import { mesh } from '../../connection/index.ts';
import { changeQuery } from '../../frame/links.ts';
import {
  Age,
  Button,
  type Column,
  count,
  Empty,
  Failed,
  links,
  Page,
  type ScreenProps,
  Section,
  Sentence,
  State,
  Table,
  useCall,
} from '../../parts/index.ts';
import { OnlyNamed, ServiceLinks } from '../../parts/named.tsx';
import { isRunningOn, OperationNotice, useOperations } from '../../parts/operations.tsx';
import { Backups } from './backups.tsx';
import { Drills } from './drills.tsx';
import { MoveDialog } from './move.tsx';
import { BackupState, type Protection, useProtection } from './protection.tsx';
import { RecoverButton } from './recover.tsx';
import { RestoreNotices } from './restore.tsx';
import { StandbyState, standbysOf, useStandbyDetails } from './standby.tsx';

/** A volume without a copy has one row too. */
interface Row {
  volume: VolumeInfo;
  copy?: VolumeCopy;
  standby?: StandbyListRow;
  size?: number | null | undefined;
  isFirst: boolean;
  isMoving?: boolean;
  /** the row stands for what an unfinished move has copied to this host */
  partial?: NonNullable<VolumeInfo['partialMoves']>[number];
  /** only where this row stands for all copies of its volume: the number of the others */
  others?: number;
}

/** The copy in use comes first. `measured` adds what the hosts have answered. */
function rowsOf(volume: VolumeInfo, measured: VolumeInfo | undefined): Row[] {
  if (volume.copies.length === 0 || volume.lostOn !== undefined) return [{ volume, isFirst: true }];
  return volume.copies
    .toSorted((a, b) => Number(b.isUsed) - Number(a.isUsed))
    .map((copy, at) => {
      const found = measured?.copies.find(
        ({ hostId, since }) => hostId === copy.hostId && since === copy.since,
      );
      return { volume, copy: { ...found, ...copy }, size: found?.bytes, isFirst: at === 0 };
    });
}

const standbyRowsOf = (volume: VolumeInfo, measured: VolumeInfo | undefined): Row[] =>
  standbysOf(volume).map((standby) => {
    const found = measured?.standby?.copies.find(({ hostId }) => hostId === standby.copy?.hostId);
    return { volume, standby, size: found?.bytes, isFirst: false };
  });

function CopyState({ volume, copy, standby, partial, isMoving }: Row) {
  if (partial)
    return (
      <State tone="idle">partial copy of a move, kept until {new Date(partial.until).toLocaleString()}</State>
    );
  if (standby) return <StandbyState volume={volume} line={standby} />;
  if (volume.lostOn !== undefined) return <State tone="bad">lost: waiting for a restore</State>;
  if (!copy) return <State tone="idle">not created yet</State>;
  if (copy.isUsed && isMoving) return <State tone="busy">moving</State>;
  const isNeeded = copy.isUsed && volume.usedBy.length > 0;
  const isAway = copy.state !== 'alive' || copy.isMissing;
  const { lastPause: _, ...withoutPause } = volume;
  const warning = copy.isUsed && longPauseWarning(volume);
  const deletion = describeDeletion(volume, copy);
  const tone = isAway && isNeeded ? 'bad' : isAway || warning ? 'warn' : isNeeded ? 'ok' : 'idle';
  return (
    <>
      <State tone={tone}>{describeVolumeCopy(withoutPause, copy) || 'in use'}</State>
      {warning && <div class="muted">{warning}</div>}
      {deletion && (
        <div class="muted">
          <Sentence text={deletion} />
        </div>
      )}
    </>
  );
}

function OtherCopies({ volume, others }: Row) {
  if (others === undefined) return null;
  return (
    <>
      {standbysOf(volume).map((line) => (
        <div key={line.copy?.hostId}>
          {line.copy && `${line.copy.host}: `}
          <StandbyState volume={volume} line={line} />
        </div>
      ))}
      {others > 0 && (
        <div>
          <a href={links.volumes({ name: volume.name })}>
            {others === 1 ? '1 other copy' : `${others} other copies`}
          </a>
        </div>
      )}
    </>
  );
}

const canMove = ({ volume, copy }: Row): boolean =>
  copy?.state === 'alive' && copy.hostId === volume.hostId && !volume.unnamed;

/** Docker names an anonymous volume by 64 digits. */
const shownName = ({ name, unnamed }: VolumeInfo): string => (unnamed ? name.slice(0, 12) : name);

const columnsOf = (
  hasSizes: boolean,
  move: (volume: string) => void,
  protectionOf: (volume: VolumeInfo) => Protection | null,
): Column<Row>[] => [
  {
    title: 'Volume',
    cell: ({ volume, isFirst }) =>
      isFirst ? (
        <strong title={volume.name}>{shownName(volume)}</strong>
      ) : (
        <span class="muted">{shownName(volume)}</span>
      ),
  },
  {
    title: 'Host',
    cell: ({ volume, copy, standby, partial }) => {
      const host = standby ? standby.copy?.host : ((partial ?? copy)?.host ?? volume.host);
      return host && <a href={links.host(host)}>{host}</a>;
    },
  },
  {
    title: 'State',
    cell: (row) => (
      <>
        <CopyState {...row} />
        <OtherCopies {...row} />
      </>
    ),
  },
  {
    title: 'Backup',
    cell: ({ volume, isFirst }) => isFirst && <BackupState protection={protectionOf(volume)} />,
  },
  {
    title: 'Services',
    isMinor: true,
    cell: ({ volume, isFirst }) => isFirst && <ServiceLinks names={volume.services} />,
  },
  { title: 'Since', isMinor: true, cell: ({ copy }) => copy && <Age at={copy.since} /> },
  ...(hasSizes
    ? [
        {
          title: 'Size',
          isNumber: true,
          cell: ({ size, standby }: Row) =>
            size == null ? !standby && <span class="muted">unknown</span> : formatBytes(size),
        },
      ]
    : []),
  {
    title: '',
    isNumber: true,
    cell: (row) =>
      canMove(row) ? (
        <Button
          changes
          aria-label={`Move ${row.volume.name}`}
          disabled={row.isMoving}
          onClick={() => move(row.volume.name)}
        >
          Move
        </Button>
      ) : (
        row.isFirst && <RecoverButton volume={row.volume} protection={protectionOf(row.volume)} />
      ),
  },
];

const keyOf = ({ volume, copy, standby, partial }: Row): string =>
  [volume.name, copy?.hostId, standby && 'standby', standby?.copy?.hostId, partial?.hostId].join('/');

export function Screen({ query }: ScreenProps) {
  const [measuredAt, setMeasuredAt] = useState(() => (query.has('sizes') ? Date.now() : null));
  const [moved, setMoved] = useState<string | null>(null);
  const sizes = useCall('GET /volumes', measuredAt === null ? null : { query: { sizes: true } }, [
    measuredAt,
  ]);
  const name = query.get('name');
  const all = mesh.value?.volumes ?? [];
  const volumes = all.filter((volume) =>
    name === null ? !isListedUnderOriginal(volume, all) : [volume.name, volume.aside?.of].includes(name),
  );
  const measured = new Map(sizes.data?.map((volume) => [volume.name, volume]));
  const moves = useOperations('move').filter(({ about }) => name === null || about.name === name);
  const asked = useStandbyDetails(volumes, moves.map(({ state }) => state).join());
  const protectionOf = useProtection();
  function shownRows(volume: VolumeInfo): Row[] {
    const isMoving = isRunningOn(moves, volume.name);
    const rows = rowsOf(volume, measured.get(volume.name)).map((row) => ({ ...row, isMoving }));
    const partials = (volume.partialMoves ?? []).map((partial) => ({ volume, partial, isFirst: false }));
    if (name !== null) return [...rows, ...partials, ...standbyRowsOf(volume, measured.get(volume.name))];
    // A global service uses a copy on each host.
    const used = rows.filter(({ isFirst, copy }) => isFirst || copy?.isUsed);
    return used.map((row) => (row.isFirst ? { ...row, others: otherCopyCount(volume, all) } : row));
  }
  const toMove = all.find((volume) => volume.name === moved);
  function measureNow(): void {
    setMeasuredAt(Date.now());
    changeQuery({ sizes: true });
  }
  const measure = (
    <Button disabled={sizes.isLoading} onClick={measureNow}>
      {sizes.isLoading ? 'Measuring…' : 'Measure sizes'}
    </Button>
  );
  const note = sizes.data && !sizes.isLoading && measuredAt !== null && (
    <>
      , measured <Age at={measuredAt} />
    </>
  );
  return (
    <Page title="Volumes" actions={all.length > 0 && measure}>
      <OnlyNamed name={name} all={links.volumes()} />
      {moves.map((one) => (
        <OperationNotice key={one.id} operation={one} />
      ))}
      <RestoreNotices volumes={volumes} />
      {sizes.error && <Failed error={sizes.error} retry={sizes.reload} />}
      <Section
        title="Data on hosts"
        note={
          volumes.length > 0 && (
            <>
              {count(volumes.length, 'volume')}
              {note}
            </>
          )
        }
      >
        <Table
          label="Copies of volumes"
          rows={volumes.map(asked).flatMap(shownRows)}
          keyOf={keyOf}
          columns={columnsOf(sizes.data !== undefined, setMoved, protectionOf)}
          empty={
            <Empty title={name === null ? 'No service has a volume yet' : 'No volume has this name'}>
              Define a volume in a compose file. Its tasks then stay on the host that has the data.
            </Empty>
          }
        />
      </Section>
      <Backups isShown={(one) => name === null || one.volumes.includes(name)} />
      {name === null && <Drills />}
      {toMove && <MoveDialog volume={toMove} onClose={() => setMoved(null)} />}
    </Page>
  );
}
