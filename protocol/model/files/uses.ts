/** Tells which configs and secrets a service has, and where they appear in its containers. */
import type { FileKind } from '../../base/contract/files.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { FilePlan } from '../../base/engine.ts';
import { readStored } from '../../base/wire/shape.ts';
import { type ConfigUse, configs, type SecretUse, secrets } from '../services/options/files.ts';
import type { Option } from '../services/options/option.ts';

export interface Use {
  kind: FileKind;
  name: string;
  /** id of the version; empty if none was there when the service was restored */
  id: string;
  place: ConfigUse['File'];
}

const NONE: readonly Use[] = [];
/** Cache of uses by container specification, since placement reads them constantly. */
const known = new WeakMap<object, readonly Use[]>();

export function usesOf({
  TaskTemplate: { ContainerSpec },
}: Pick<ServiceSpec, 'TaskTemplate'>): readonly Use[] {
  if (!ContainerSpec['Configs'] && !ContainerSpec['Secrets']) return NONE;
  const held = known.get(ContainerSpec);
  if (held) return held;
  const found = [
    ...readList(configs, ContainerSpec['Configs']).map(
      (use): Use => ({
        kind: 'config',
        name: use.ConfigName,
        id: use.ConfigID ?? '',
        place: use.File,
      }),
    ),
    ...readList(secrets, ContainerSpec['Secrets']).map(
      (use): Use => ({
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

const readList = <T>({ check, key }: Option<T[]>, value: unknown): T[] =>
  value === undefined || value === null ? [] : (readStored(check, value, key) ?? []);

/** The specification with other versions of its files. `choose` returns the id. */
export function withVersions(spec: ServiceSpec, choose: (use: Use) => string): ServiceSpec {
  if (usesOf(spec).length === 0) return spec;
  const { ContainerSpec } = spec.TaskTemplate;
  const chosen = (kind: FileKind, name: string, id = '', place: Use['place']): string =>
    choose({ kind, name, id, place });
  const Configs = readList<ConfigUse>(configs, ContainerSpec['Configs']).map((use) => ({
    ...use,
    ConfigID: chosen('config', use.ConfigName, use.ConfigID, use.File),
  }));
  const Secrets = readList<SecretUse>(secrets, ContainerSpec['Secrets']).map((use) => ({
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
  rename: (file: Pick<Use, 'kind' | 'name'>) => string,
): ServiceSpec {
  const { ContainerSpec } = spec.TaskTemplate;
  const Configs = readList<ConfigUse>(configs, ContainerSpec['Configs']).map((use) => ({
    ...use,
    ConfigName: rename({ kind: 'config', name: use.ConfigName }),
  }));
  const Secrets = readList<SecretUse>(secrets, ContainerSpec['Secrets']).map((use) => ({
    ...use,
    SecretName: rename({ kind: 'secret', name: use.SecretName }),
  }));
  return withLists(spec, Configs, Secrets);
}

/** Folders in which Docker mounts files whose name is not an absolute path. */
const folderOf = (kind: FileKind): string => (kind === 'secret' ? '/run/secrets/' : '/');
export const READABLE = 0o444;

export const filePlans = (spec: ServiceSpec): FilePlan[] =>
  usesOf(spec).map(({ kind, id, place }) => ({
    version: id,
    isSecret: kind !== 'config',
    target: place.Name.startsWith('/') ? place.Name : folderOf(kind) + place.Name,
    uid: Number(place.UID ?? 0),
    gid: Number(place.GID ?? 0),
    mode: place.Mode ?? READABLE,
  }));
