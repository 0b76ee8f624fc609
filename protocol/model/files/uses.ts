/** Tells which configs and secrets a service has, and where they appear in its containers. */
import type { FileKind } from '../../base/contract/files.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { FileMountPlan } from '../../base/engine.ts';
import { readIfValid } from '../../base/wire/shape.ts';
import { type ConfigUse, configsOption, type SecretUse, secretsOption } from '../services/options/files.ts';
import type { SpecOption } from '../services/options/option.ts';

export interface FileUse {
  kind: FileKind;
  name: string;
  /** id of the version; empty if none was there when the service was restored */
  id: string;
  place: ConfigUse['File'];
}

const NONE: readonly FileUse[] = [];
/** Cache of uses by container specification, since placement reads them constantly. */
const known = new WeakMap<object, readonly FileUse[]>();

export function fileUses({
  TaskTemplate: { ContainerSpec },
}: Pick<ServiceSpec, 'TaskTemplate'>): readonly FileUse[] {
  if (!ContainerSpec['Configs'] && !ContainerSpec['Secrets']) return NONE;
  const held = known.get(ContainerSpec);
  if (held) return held;
  const found = [
    ...readList(configsOption, ContainerSpec['Configs']).map(
      (use): FileUse => ({
        kind: 'config',
        name: use.ConfigName,
        id: use.ConfigID ?? '',
        place: use.File,
      }),
    ),
    ...readList(secretsOption, ContainerSpec['Secrets']).map(
      (use): FileUse => ({
        kind: 'secret',
        name: use.SecretName,
        id: use.SecretID ?? '',
        place: use.File,
      }),
    ),
  ];
  known.set(ContainerSpec, found);
  return found;
}

const readList = <T>({ check, key }: SpecOption<T[]>, value: unknown): T[] =>
  value === undefined || value === null ? [] : (readIfValid(check, value, key) ?? []);

/** The specification with other versions of its files. `choose` returns the id. */
export function withFileVersions(spec: ServiceSpec, choose: (use: FileUse) => string): ServiceSpec {
  if (fileUses(spec).length === 0) return spec;
  const { ContainerSpec } = spec.TaskTemplate;
  const chosen = (kind: FileKind, name: string, id = '', place: FileUse['place']): string =>
    choose({ kind, name, id, place });
  const Configs = readList<ConfigUse>(configsOption, ContainerSpec['Configs']).map((use) => ({
    ...use,
    ConfigID: chosen('config', use.ConfigName, use.ConfigID, use.File),
  }));
  const Secrets = readList<SecretUse>(secretsOption, ContainerSpec['Secrets']).map((use) => ({
    ...use,
    SecretID: chosen('secret', use.SecretName, use.SecretID, use.File),
  }));
  return withLists(spec, Configs, Secrets);
}

function withLists(spec: ServiceSpec, Configs: ConfigUse[], Secrets: SecretUse[]): ServiceSpec {
  const container = {
    ...spec.TaskTemplate.ContainerSpec,
    ...(Configs.length > 0 && { Configs }),
    ...(Secrets.length > 0 && { Secrets }),
  };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: container } };
}

/** The specification with other files in the same places. `rename` returns the name. */
export function withFileNames(
  spec: ServiceSpec,
  rename: (file: Pick<FileUse, 'kind' | 'name'>) => string,
): ServiceSpec {
  const { ContainerSpec } = spec.TaskTemplate;
  const Configs = readList<ConfigUse>(configsOption, ContainerSpec['Configs']).map((use) => ({
    ...use,
    ConfigName: rename({ kind: 'config', name: use.ConfigName }),
  }));
  const Secrets = readList<SecretUse>(secretsOption, ContainerSpec['Secrets']).map((use) => ({
    ...use,
    SecretName: rename({ kind: 'secret', name: use.SecretName }),
  }));
  return withLists(spec, Configs, Secrets);
}

/** Folders in which Docker mounts files whose name is not an absolute path. */
const folderOf = (kind: FileKind): string => (kind === 'secret' ? '/run/secrets/' : '/');
export const DEFAULT_FILE_MODE = 0o444;

export const fileMountPlans = (spec: ServiceSpec): FileMountPlan[] =>
  fileUses(spec).map(({ kind, id, place }) => ({
    version: id,
    isSecret: kind !== 'config',
    target: place.Name.startsWith('/') ? place.Name : folderOf(kind) + place.Name,
    uid: Number(place.UID ?? 0),
    gid: Number(place.GID ?? 0),
    mode: place.Mode ?? DEFAULT_FILE_MODE,
  }));
