/** Tells whether this mesh has made a backup that should have a volume. */
import { MESH_BACKUP } from '../../base/formats/backups.ts';
import { withSlot } from '../../base/formats/templates.ts';
import type { State } from '../../base/state.ts';
import { dutyId } from '../../rows/records/duty.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { backupSettingsOf } from '../services/backups.ts';
import { isOfSource, usersOf } from './of-slot.ts';

const hasRun = ({ table }: State, name: string): boolean =>
  entriesOf(table, 'duty', dutyId('backup', { name })).some(({ body }) => Object(body.memory).count > 0);

/** False does not mean that there is none: the repository may have backups of an earlier mesh. */
export const hasKnownBackup = (state: State, volume: string): boolean =>
  usersOf(state, volume).some(({ name, stack, spec }) => {
    const sources = backupSettingsOf(spec).flatMap((one) => one.volume ?? []);
    const own = sources.filter((source) => isOfSource(source, volume)).map((source) => withSlot(source, 'N'));
    const shared = volume.startsWith(`${stack}_`) ? [] : [MESH_BACKUP];
    return [stack ?? name, ...own, ...shared].some((plan) => hasRun(state, plan));
  });
