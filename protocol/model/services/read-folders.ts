/**
 * The folders that a service reads while another one writes them. The compose file tells which, so they stand
 * in a label (rule D6). Only the client can list them, since only it knows the project's folder, its symbolic
 * links and its other profiles.
 */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isPathWithin } from '../../base/formats/folder.ts';
import { READS_FOLDERS_LABEL } from '../../base/formats/labels.ts';
import { isVolumeName } from '../../rows/records/volume.ts';
import { checkedMountsOf } from './options/mounts.ts';
import { isGlobal } from './parts.ts';
import { readPathListLabel } from './shared-folders.ts';

/**
 * Returns the writers' paths, which may lie above or below the service's own mounts. Its tasks run on the
 * home of these paths.
 */
export function followedWriterFolders(spec: ServiceSpec): string[] {
  const label = spec.Labels?.[READS_FOLDERS_LABEL];
  if (label === undefined || isGlobal(spec)) return [];
  return (readPathListLabel(label) ?? []).filter(isVolumeName);
}

export const readOnlyBindsOf = ({ TaskTemplate }: ServiceSpec): { Source: string; Target: string }[] =>
  checkedMountsOf(TaskTemplate).flatMap((mount) => (mount.Type === 'bind' && mount.ReadOnly ? mount : []));

/**
 * Returns the followed folders that the reader creates if it starts before the writer, as when certbot
 * depends on nginx. It creates nothing inside a writer's folder, since the writer may want a file there.
 */
export const foldersCreatedByReader = (spec: ServiceSpec): string[] =>
  followedWriterFolders(spec).filter((path) =>
    readOnlyBindsOf(spec).some(({ Source }) => isPathWithin(path, Source)),
  );
