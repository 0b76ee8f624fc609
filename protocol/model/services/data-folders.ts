/**
 * The system paths that hold data of a service. They stand in a label, so that an upgrade changes no home,
 * and listing one replaces no container (rule D6).
 */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isSystemPath } from '../../base/formats/folder.ts';
import { DATA_FOLDERS_LABEL } from '../../base/formats/labels.ts';
import { readPathListLabel } from './shared-folders.ts';

type Labelled = Pick<ServiceSpec, 'Labels'>;

export const systemPathsListedAsData = ({ Labels }: Labelled): string[] =>
  readPathListLabel(Labels?.[DATA_FOLDERS_LABEL]) ?? [];

/** True if the service uses each host's own files at this path, so that the path is no volume. */
export const isSystemPathOf = (spec: Labelled, path: string): boolean =>
  isSystemPath(path) && !systemPathsListedAsData(spec).includes(path);
