/** Resolves the drivers, driver options and labels of the file's volumes. */
import { resolve } from 'node:path';
import { isRemoteVolumeDriver } from '../../../protocol/base/formats/folder.ts';
import { standbyFault } from '../../../protocol/base/formats/standby.ts';
import type { MountDraft, ProjectDraft, VolumeDraft } from '../draft.ts';
import { note, problem, type Report } from '../report.ts';

const wordsOf = ({ options }: VolumeDraft): string[] => (options?.get('o') ?? '').split(',').filter(Boolean);

const isLocal = ({ driver = 'local' }: VolumeDraft): boolean => driver === 'local';

/** True if the volume is a folder of the host, which `device` names. */
export const isBindVolume = (volume: VolumeDraft): boolean =>
  isLocal(volume) && wordsOf(volume).some((word) => word === 'bind' || word === 'rbind');

/** True if Docker must hand the volume to a driver with options, instead of making a plain folder. */
export const needsDriverConfig = (volume: VolumeDraft): boolean =>
  !isLocal(volume) || (volume.options?.size ?? 0) > 0;

export const resolveVolumes = (project: ProjectDraft, report: Report): void => {
  const all = [...project.services.values()].flatMap(({ volumes = [] }) => volumes);
  const made: [string, MountDraft][] = [];
  for (const [name, volume] of project.volumes ?? []) {
    const mounts = all.filter(({ type, source }) => type === 'volume' && source === name);
    const [first] = mounts;
    checkStandby(name, volume, report);
    if (!first || !needsDriverConfig(volume)) continue;
    if (mounts.length === 1 && isLocal(volume) && volume.options?.get('type') === 'tmpfs')
      keepInMemory(first, volume);
    else if (
      !(volume.isShared && isBindVolume(volume)) &&
      !isRemoteVolumeDriver(volume.driver ?? 'local', volume.options?.get('type'))
    )
      made.push([name, first]);
    const device = volume.options?.get('device');
    if (device?.startsWith('.') && wordsOf(volume).includes('bind'))
      volume.options = new Map([...(volume.options ?? []), ['device', resolve(volume.folder, device)]]);
  }
  const [first] = made;
  if (!first) return;
  const names = made.map(([name]) => name).join(', ');
  const message = `tasks that mount ${names} stay on the host where the data is first created`;
  note(report, 'same-host', first[1].at, 'volumes', message);
};

function checkStandby(name: string, { standby, options }: VolumeDraft, report: Report): void {
  if (!standby || standby.copies === 0) return;
  const { at, copies } = standby;
  const fault =
    copies === undefined
      ? 'every, failover, after, max_age and max_pause apply only to standby copies: add copies: 1'
      : options?.get('type') === 'tmpfs'
        ? 'a tmpfs volume is lost when its task stops: remove copies'
        : standbyFault({ ...standby, copies });
  const key = `volumes.${name}.x-shoal`;
  if (fault !== null) problem(report, at, key, fault);
  else if (standby.isAuto === undefined && (standby.afterMs ?? standby.maxAgeMs) !== undefined)
    note(
      report,
      'no-effect',
      at,
      key,
      'after and max_age have no effect without automatic failover: add failover: fenced',
    );
}

/**
 * Turns the mount into a tmpfs mount. Its content ends with the task, so the task need not stay on one host.
 */
const keepInMemory = (mount: MountDraft, volume: VolumeDraft): void => {
  const Options = wordsOf(volume).map((word) => word.split('='));
  const options = Options.length > 0 ? { Options } : undefined;
  Object.assign(mount, { type: 'tmpfs', source: '', readOnly: false, options });
};
