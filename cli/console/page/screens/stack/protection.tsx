/** The volumes of a stack, each with what would bring it back. */
import type { VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { type Column, Section, State, Table } from '../../parts/index.ts';
import { VOLUME_COLUMNS } from '../service/overview.tsx';
import { BackupState, FailoverState, useProtection } from '../volumes/protection.tsx';
import { RecoverButton } from '../volumes/recover.tsx';
import { RestoreNotices } from '../volumes/restore.tsx';
import { StandbyState, standbysOf, useStandbyDetails } from '../volumes/standby.tsx';

function Standbys({ volume }: { volume: VolumeInfo }) {
  const lines = standbysOf(volume);
  if (lines.length === 0) return <State tone="idle">no standby</State>;
  return (
    <>
      {lines.map((line) => {
        const text = line.copy ? `${line.copy.host}: ${line.text}` : line.text;
        return (
          <div key={line.copy?.hostId ?? ''}>
            <StandbyState volume={volume} line={{ ...line, text }} />
          </div>
        );
      })}
    </>
  );
}

export function StackProtection({ volumes }: { volumes: readonly VolumeInfo[] }) {
  const asked = useStandbyDetails(volumes);
  const protectionOf = useProtection();
  const columns: Column<VolumeInfo>[] = [
    ...VOLUME_COLUMNS,
    { title: 'Standby', cell: (volume) => <Standbys volume={volume} /> },
    {
      title: 'Failover',
      isMinor: true,
      cell: (volume) => <FailoverState volume={volume} protection={protectionOf(volume)} />,
    },
    { title: 'Backup', cell: (volume) => <BackupState protection={protectionOf(volume)} /> },
    {
      title: '',
      isNumber: true,
      cell: (volume) => <RecoverButton volume={volume} protection={protectionOf(volume)} />,
    },
  ];
  return (
    <>
      <RestoreNotices volumes={volumes} />
      <Section title="Protection" note="what brings each volume back if its host is lost">
        <Table label="Volumes" rows={volumes.map(asked)} keyOf={({ name }) => name} columns={columns} />
      </Section>
    </>
  );
}
