/**
 * Keeps a rehearsal away from the old mesh's file servers, and its stale data away from a later restore
 * (rule D39).
 */

import { STOPPED_LABEL } from '../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import type { BackupPauseForRestore } from '../../../protocol/model/objects/types/mesh-backup.ts';
import { stackServices } from '../../../protocol/model/services/find.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { ApiError } from '../../base/api-error.ts';
import type { ParsedStateBackup } from '../mesh-backup/request.ts';
import { writesFileServer } from '../mesh-backup/volumes.ts';
import type { MeshRestorePlan } from './plan-mesh.ts';
import type { RestoreRun } from './steps.ts';

/** Names the running services of each stack that writes to a file server. */
export function fileServerWriters({ services }: ParsedStateBackup): string[] {
  const stacks = Map.groupBy(services, ({ name, spec }) => spec.Labels?.[STACK_LABEL] ?? name);
  const unsafe = [...stacks.values()].filter((members) => members.some(({ spec }) => writesFileServer(spec)));
  return unsafe.flat().flatMap(({ name, spec }) => (spec.Labels?.[STOPPED_LABEL] ? [] : name));
}

export function stoppedForRehearsal(stored: ParsedStateBackup): ParsedStateBackup {
  const unsafe = fileServerWriters(stored);
  const services = stored.services.map((one) =>
    unsafe.includes(one.name) ? { ...one, spec: withSpecLabels(one.spec, { [STOPPED_LABEL]: 'true' }) } : one,
  );
  return { ...stored, services };
}

/**
 * Returns the backup time of each stack and volume after this restore. Throws if the restore would keep one
 * that an earlier try has taken from another backup.
 */
export function planRestorePoints(
  { member }: RestoreRun,
  { stacks, steps }: MeshRestorePlan,
  held: BackupPauseForRestore['moments'] = [],
): BackupPauseForRestore['moments'] {
  const overwrite = (stack: string): string => shoalCommand('restore', stack, '--overwrite');
  const ofStacks = stacks.map(({ manifest: { name, at } }) => {
    const isKept = member.loop.read((state) => stackServices(state, name).length > 0);
    return { part: `stack:${name}`, at, isKept, command: overwrite(name) };
  });
  const ofVolumes = steps.map(({ name, saved, action }) => {
    const stack = stacks.find(({ manifest }) => manifest.volumes.includes(saved))?.manifest.name;
    const command = stack
      ? overwrite(stack)
      : shoalCommand('volume', 'restore', name, '--at', 'latest', '--overwrite');
    return { part: name, at: saved.takenAt, isKept: action === 'keep', command };
  });
  const moments = new Map(held);
  const commands = new Set<string>();
  for (const { part, at, isKept, command } of [...ofStacks, ...ofVolumes]) {
    if (!isKept) moments.set(part, Math.floor(at));
    else if (moments.has(part) && moments.get(part) !== Math.floor(at)) commands.add(`\`${command}\``);
  }
  if (commands.size === 0) return [...moments];
  throw new ApiError(
    'BAD_REQUEST',
    `an earlier restore or rehearsal has left the data of another backup here: use new hosts, choose that backup with --at, or first run ${[...commands].join(' and ')}`,
  );
}
