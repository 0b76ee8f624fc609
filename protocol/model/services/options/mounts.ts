import type { ServiceSpec, TaskTemplate } from '../../../base/contract/spec.ts';
import type { ContainerPlan, HostRequirement, VolumePlan } from '../../../base/engine.ts';
import {
  BIND_PROPAGATIONS,
  cleanPath,
  isRemoteVolumeDriver,
  isSystemPath,
} from '../../../base/formats/folder.ts';
import { VOLUME_NAME_PATTERN } from '../../../base/formats/spec.ts';
import { fillSlotTemplate, hasTemplate } from '../../../base/formats/templates.ts';
import {
  dictionary,
  flag,
  integer,
  list,
  object,
  oneOf,
  optional,
  plainObject,
  readIfValid,
  refine,
  ShapeError,
  text,
  type Validator,
} from '../../../base/wire/shape.ts';
import { isVolumeName } from '../../../rows/records/volume.ts';
import type { SpecOption } from './option.ts';

interface VolumeMount {
  Type: 'volume';
  /** empty: the engine makes a volume for each container, which ends with it */
  Source: string;
  Target: string;
  ReadOnly?: boolean | undefined;
  VolumeOptions?: VolumeOptions | undefined;
}

interface VolumeOptions {
  NoCopy?: boolean | undefined;
  /** subdirectory to mount instead of the whole volume */
  Subpath?: string | undefined;
  Labels?: Record<string, string> | undefined;
  DriverConfig?: VolumeDriver | undefined;
}

/** Driver of Docker, `local` by default, and its options. */
interface VolumeDriver {
  Name?: string | undefined;
  Options?: Record<string, string> | undefined;
}

interface BindMount {
  Type: 'bind';
  Source: string;
  Target: string;
  ReadOnly?: boolean | undefined;
  BindOptions?: { Propagation?: Propagation | undefined } | undefined;
}

/** One tmpfs mount. */
interface MemoryMount {
  Type: 'tmpfs';
  Target: string;
  TmpfsOptions?: TmpfsOptions | undefined;
}

interface TmpfsOptions {
  SizeBytes?: number | undefined;
  Mode?: number | undefined;
  /** such as `[['noexec'], ['uid', '1000']]` */
  Options?: string[][] | undefined;
}

export type SpecMount = VolumeMount | BindMount | MemoryMount;

type Propagation = (typeof BIND_PROPAGATIONS)[number];

const name: Validator<string> = (value, path) => {
  const read = text(100)(value ?? '', path);
  if (read === '' || VOLUME_NAME_PATTERN.test(fillSlotTemplate(read, '1'))) return read;
  throw new ShapeError(`${path}: expected the name of a volume: letters, digits, '_', '.' or '-'`);
};

const folder = refine(text(4_096), (read) => read.startsWith('/'), 'a path that begins with /');

const source: Validator<string> = (value, path) => {
  const read = cleanPath(folder(value, path));
  if (isVolumeName(read)) return read;
  throw new ShapeError(`${path}: expected a shorter path, without control characters`);
};

/** The engine refuses a path that leaves the volume, but only once the task starts. */
const subpath = refine(
  text(4_096),
  (read) => !read.startsWith('/') && !read.split('/').includes('..'),
  'a folder in the volume, such as data/db',
);

/** Options are joined by commas for the engine. */
const word = refine(text(100), (read) => !read.includes(','), 'text without a comma');

const KINDS: { [K in SpecMount['Type']]: Validator<Extract<SpecMount, { Type: K }>> } = {
  volume: object({
    Type: oneOf('volume'),
    Source: name,
    Target: folder,
    ReadOnly: optional(flag),
    VolumeOptions: optional(
      object({
        NoCopy: optional(flag),
        Subpath: optional(subpath),
        Labels: optional(dictionary(text(4_096))),
        DriverConfig: optional(
          object({ Name: optional(text(200)), Options: optional(dictionary(text(4_096), 100)) }),
        ),
      }),
    ),
  }),
  bind: object({
    Type: oneOf('bind'),
    Source: source,
    Target: folder,
    ReadOnly: optional(flag),
    BindOptions: optional(object({ Propagation: optional(oneOf(...BIND_PROPAGATIONS)) })),
  }),
  tmpfs: object({
    Type: oneOf('tmpfs'),
    Target: folder,
    TmpfsOptions: optional(
      object({
        SizeBytes: optional(integer()),
        Mode: optional(integer(0, 0o7777)),
        Options: optional(list(list(word, 2), 50)),
      }),
    ),
  }),
};

export const isAnonymousMount = (mount: Partial<SpecMount> | null): boolean =>
  mount?.Type === 'volume' && !mount.Source;

export const hasAnonymousVolumes = ({ ContainerSpec: { Mounts } }: TaskTemplate): boolean =>
  Array.isArray(Mounts) && Mounts.some(isAnonymousMount);

const mount: Validator<SpecMount> = (value, path) => {
  const read = KINDS[oneOf('volume', 'bind', 'tmpfs')(plainObject(value, path)['Type'], `${path}.Type`)](
    value,
    path,
  );
  if (read.Type === 'volume' && isAnonymousMount(read) && (read.ReadOnly || read.VolumeOptions?.Subpath))
    throw new ShapeError(
      `${path}.Source: expected a name, since an anonymous volume starts empty and cannot be read-only or have a subpath`,
    );
  return read;
};

const tmpfsText = ({ SizeBytes, Mode, Options = [] }: TmpfsOptions): string =>
  [
    ...(SizeBytes ? [`size=${SizeBytes}`] : []),
    ...(Mode ? [`mode=${Mode.toString(8)}`] : []),
    ...Options.map((words) => words.join('=')),
  ].join(',');

/** Driver and options of the volume that is mounted; undefined: it is a plain folder of the engine. */
export function driverOf(mount: SpecMount): VolumePlan['made'] {
  const { Name, Options = {} } = (mount.Type === 'volume' && mount.VolumeOptions?.DriverConfig) || {};
  const driver = Name || 'local';
  return driver === 'local' && Object.keys(Options).length === 0 ? undefined : { driver, options: Options };
}

/** Returns the folder of the host that a volume binds, as with `type: none, o: bind, device: /srv/data`. */
export function bindDeviceOf({ driver, options }: VolumePlan['made'] = NO_DRIVER): string | undefined {
  const { o = '', device = '' } = options;
  const isBind = driver === 'local' && o.split(',').some((word) => word === 'bind' || word === 'rbind');
  return isBind && device.startsWith('/') ? cleanPath(device) : undefined;
}

/**
 * The file or folder of the host that a mount leads to: the source of a bind mount, or the `device` of a
 * volume.
 */
export const hostPathOf = (mount: SpecMount): string | undefined =>
  mount.Type === 'bind' ? mount.Source : bindDeviceOf(driverOf(mount));

export const checkedMountsOf = ({ ContainerSpec }: TaskTemplate): SpecMount[] =>
  readIfValid(mountsOption.check, ContainerSpec['Mounts'], mountsOption.key) ?? [];

export const bindsPath = ({ TaskTemplate }: ServiceSpec, path: string): boolean =>
  checkedMountsOf(TaskTemplate).some((mount) => mount.Type === 'bind' && mount.Source === path);

export function mountsOfPlan({ options }: ContainerPlan): SpecMount[] {
  const given = options.HostConfig?.['Mounts'];
  return Array.isArray(given) ? given : [];
}

/** True if every host reaches the same files, since a file server or a plugin has them. */
export const hasRemoteDriver = (made: VolumePlan['made']): boolean =>
  made !== undefined && isRemoteVolumeDriver(made.driver, made.options['type']);

/**
 * Lists paths that must already exist on the host: read-only bind mounts, system paths, and the `device` of a
 * volume.
 */
const pathsNeededBy = (mount: SpecMount): string[] => {
  if (mount.Type === 'bind')
    return (mount.ReadOnly || isSystemPath(mount.Source)) && !hasTemplate(mount.Source) ? [mount.Source] : [];
  return [bindDeviceOf(driverOf(mount)) ?? []].flat();
};

const NO_DRIVER = { driver: 'local', options: {} };

/**
 * Removes the driver and labels from a mount, since the agent creates a named volume with them before the
 * container.
 */
const withoutDriver = (mount: SpecMount): SpecMount => {
  if (mount.Type !== 'volume' || !mount.VolumeOptions || isAnonymousMount(mount)) return mount;
  const { VolumeOptions, ...rest } = mount;
  const { NoCopy, Subpath } = VolumeOptions;
  const kept = { ...(NoCopy !== undefined && { NoCopy }), ...(Subpath && { Subpath }) };
  return Object.keys(kept).length > 0 ? { ...rest, VolumeOptions: kept } : rest;
};

export const mountsOption: SpecOption<SpecMount[]> = {
  key: 'TaskTemplate.ContainerSpec.Mounts',
  check: list(mount),
  toDocker: (given) => {
    const Mounts = given.filter(({ Type }) => Type !== 'tmpfs').map(withoutDriver);
    // Older engines take options such as `uid` only here, not in `Mounts`.
    const Tmpfs = given.flatMap((one) =>
      one.Type === 'tmpfs' ? [[one.Target, tmpfsText(one.TmpfsOptions ?? {})]] : [],
    );
    return {
      HostConfig: {
        ...(Mounts.length > 0 && { Mounts }),
        ...(Tmpfs.length > 0 && { Tmpfs: Object.fromEntries(Tmpfs) }),
      },
    };
  },
  name: 'volumes',
  requirements: (given) => given.flatMap(pathsNeededBy).map((path): HostRequirement => `path:${path}`),
  reach: 'named',
};
