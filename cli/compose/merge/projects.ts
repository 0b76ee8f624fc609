/** Merges several compose files. Keys of later files win; lists of ports and constraints grow. */
import { posix } from 'node:path';
import type {
  AttachmentDraft,
  BuildDraft,
  DeployDraft,
  FileUseDraft,
  HealthcheckDraft,
  MountDraft,
  PortDraft,
  ProjectDraft,
  ServiceDraft,
} from '../draft.ts';

/** Merges objects: fields of `over` win. Undefined if both are absent. */
const overlay = <T extends object>(base: T | undefined, over: T | undefined): T | undefined =>
  base && over ? { ...base, ...over } : (over ?? base);

const overlayMap = <T>(
  base: Map<string, T> | undefined,
  over: Map<string, T> | undefined,
): Map<string, T> | undefined => (base && over ? new Map([...base, ...over]) : (over ?? base));

/** Merges maps. Entries that are in both are merged by `join`. */
const mergeMaps = <T>(
  base: Map<string, T> | undefined,
  over: Map<string, T> | undefined,
  join: (base: T, over: T) => T,
): Map<string, T> => mergeInto(new Map(base), over, join);

const mergeInto = <T>(
  merged: Map<string, T>,
  over: Map<string, T> | undefined,
  join: (base: T, over: T) => T,
): Map<string, T> => {
  for (const [name, entry] of over ?? []) {
    const earlier = merged.get(name);
    merged.set(name, earlier ? join(earlier, entry) : entry);
  }
  return merged;
};

const portId = (port: PortDraft): string =>
  `${port.address ?? ''}:${port.PublishedPort ?? ''}:${port.TargetPort}/${port.Protocol}`;

const mergePorts = (base: PortDraft[] | undefined, over: PortDraft[] | undefined): PortDraft[] | undefined =>
  base && over
    ? [...new Map([...base, ...over].map((port) => [portId(port), port])).values()]
    : (over ?? base);

/** If the later file has a test, it counts, even if the earlier one has `disable: true`. */
const mergeHealthcheck = (
  base: HealthcheckDraft | undefined,
  over: HealthcheckDraft | undefined,
): HealthcheckDraft | undefined => {
  const merged = overlay(base, over);
  if (merged && over?.Test) merged.disable = over.disable ?? false;
  return merged;
};

const mergeDeploy = (
  base: DeployDraft | undefined,
  over: DeployDraft | undefined,
): DeployDraft | undefined => {
  if (!base || !over) return over ?? base;
  const constraints = [...(base.placement?.constraints ?? []), ...(over.placement?.constraints ?? [])];
  return {
    ...base,
    ...over,
    labels: overlayMap(base.labels, over.labels),
    placement: { ...base.placement, ...over.placement, constraints: [...new Set(constraints)] },
    update: overlay(base.update, over.update),
    rollback: overlay(base.rollback, over.rollback),
    resources: {
      limits: overlay(base.resources?.limits, over.resources?.limits),
      reservations: overlay(base.resources?.reservations, over.resources?.reservations),
    },
    restart: overlay(base.restart, over.restart),
  };
};

const mergeAttachment = (base: AttachmentDraft, over: AttachmentDraft): AttachmentDraft => ({
  at: over.at,
  address: over.address ?? base.address,
  aliases: [...new Set([...base.aliases, ...over.aliases])],
});

const nameOf = (item: unknown): unknown => Object(item).Name ?? item;

/**
 * Merges two values of an option. Lists grow, and a later item replaces one with the same name. In maps the
 * later entry wins.
 */
const mergeOption = (base: unknown, over: unknown): unknown => {
  if (Array.isArray(base) && Array.isArray(over))
    return [...new Map([...base, ...over].map((item) => [nameOf(item), item])).values()];
  const areMaps = [base, over].every((value) => typeof value === 'object' && !Array.isArray(value));
  return areMaps ? { ...Object(base), ...Object(over) } : over;
};

interface Logging {
  Name: string;
  Options?: Record<string, string>;
}

/**
 * Options of one driver mean nothing to another. Without a name, they are for the driver that the other file
 * names.
 */
const mergeLogging = (base: Logging, over: Logging): Logging => {
  if (base.Name && over.Name && base.Name !== over.Name) return over;
  return { Name: over.Name || base.Name, Options: { ...base.Options, ...over.Options } };
};

const mergeOptions = (base: ServiceDraft['options'], over: ServiceDraft['options']): Map<string, unknown> => {
  const merged = mergeMaps(base, over, mergeOption);
  const [earlier, later] = [base, over].map((options) => options?.get('LogDriver') as Logging | undefined);
  return earlier && later ? merged.set('LogDriver', mergeLogging(earlier, later)) : merged;
};

/** Keeps one mount for each target path. The later file wins. */
const mergeVolumes = (base: MountDraft[] = [], over: MountDraft[] = []): MountDraft[] => [
  ...new Map([...base, ...over].map((mount) => [mount.target, mount])).values(),
];

const pathInContainer = ({ kind, source, target = source }: FileUseDraft): string =>
  posix.resolve(kind === 'secret' ? '/run/secrets' : '/', target);

/** Keeps one config and one secret for each target path. The later file wins. */
const mergeFiles = (base: FileUseDraft[] = [], over: FileUseDraft[] = []): FileUseDraft[] => [
  ...new Map([...base, ...over].map((use) => [`${use.kind} ${pathInContainer(use)}`, use])).values(),
];

function mergeBuild(base: BuildDraft | undefined, over: BuildDraft | undefined): BuildDraft | undefined {
  if (!base || !over) return over ?? base;
  return {
    ...base,
    ...over,
    folder: base.context !== undefined && over.context === undefined ? base.folder : over.folder,
    flags: new Map([...base.flags, ...over.flags]),
    contexts: overlayMap(base.contexts, over.contexts),
    ssh: overlayMap(base.ssh, over.ssh),
    secrets: mergeFiles(base.secrets, over.secrets),
  };
}

const mergeService = (base: ServiceDraft, over: ServiceDraft): ServiceDraft => ({
  ...base,
  ...over,
  at: base.at,
  build: mergeBuild(base.build, over.build),
  dependsOn: overlayMap(base.dependsOn, over.dependsOn),
  environment: overlayMap(base.environment, over.environment),
  envFiles: [...(base.envFiles ?? []), ...(over.envFiles ?? [])],
  labelFiles: [...(base.labelFiles ?? []), ...(over.labelFiles ?? [])],
  labels: overlayMap(base.labels, over.labels),
  profiles: [...(base.profiles ?? []), ...(over.profiles ?? [])],
  links: [...(base.links ?? []), ...(over.links ?? [])],
  networks: mergeMaps(base.networks, over.networks, mergeAttachment),
  ports: mergePorts(base.ports, over.ports),
  expose: over.expose ? [...(base.expose ?? []), ...over.expose] : base.expose,
  healthcheck: mergeHealthcheck(base.healthcheck, over.healthcheck),
  deploy: mergeDeploy(base.deploy, over.deploy),
  options: mergeOptions(base.options, over.options),
  volumes: mergeVolumes(base.volumes, over.volumes),
  tmpfs: mergeVolumes(base.tmpfs, over.tmpfs),
  files: mergeFiles(base.files, over.files),
});

/**
 * Changes the maps of `base`. Each `extends` is a layer, so a copy for each layer would take quadratic time.
 */
export const mergeProjects = (base: ProjectDraft, over: ProjectDraft): ProjectDraft => ({
  services: mergeInto(base.services, over.services, mergeService),
  networks: mergeInto(base.networks ?? new Map(), over.networks, (earlier, later) => ({
    ...earlier,
    ...later,
  })),
  volumes: mergeInto(base.volumes ?? new Map(), over.volumes, (earlier, later) => ({
    ...earlier,
    ...later,
    ...(later.standby && { standby: { ...earlier.standby, ...later.standby } }),
  })),
  configs: mergeInto(base.configs ?? new Map(), over.configs, (_, later) => later),
  secrets: mergeInto(base.secrets ?? new Map(), over.secrets, (_, later) => later),
  backup: over.backup ?? base.backup,
  drill: over.drill ?? base.drill,
  site: over.site ?? base.site,
});
