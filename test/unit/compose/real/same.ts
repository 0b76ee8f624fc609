/**
 * Translates what `docker stack deploy` posts into what shoal writes for the same, where the two differ on
 * purpose.
 */
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';

interface Attachment {
  Target: string;
  Aliases?: string[];
}

interface Mount {
  Target: string;
  VolumeOptions?: { Labels?: object; DriverConfig?: { Name?: string; Options?: object } };
}

/** Every service has its own name as an alias, and one on the stack's own network alone needs no entry. */
const networksOf = ({ Name, TaskTemplate }: ServiceSpec): Attachment[] | undefined => {
  const listed = (TaskTemplate['Networks'] ?? []) as Attachment[];
  const networks = listed.map(({ Target, Aliases = [] }) => {
    const others = Aliases.filter((alias) => `st_${alias}` !== Name).sort();
    return { Target, ...(others.length > 0 && { Aliases: others }) };
  });
  const [only] = networks;
  return networks.length === 1 && only?.Target === 'st_default' && !only.Aliases ? undefined : networks;
};

/** Volumes have no labels of the stack here, and the default driver is not written out. */
const mountOf = ({ VolumeOptions, ...mount }: Mount): object => {
  const { Labels: _, DriverConfig, ...rest } = VolumeOptions ?? {};
  const options = { ...rest, ...(DriverConfig?.Name !== 'local' && DriverConfig && { DriverConfig }) };
  return { ...mount, ...(Object.keys(options).length > 0 && { VolumeOptions: options }) };
};

/** Configs and secrets are known by their names. */
const withoutId = ({ ConfigID: _, SecretID: __, ...file }: Record<string, unknown>): object => file;

const isEmpty = (value: unknown): boolean =>
  value === null || value === false || (typeof value === 'object' && Object.keys(Object(value)).length === 0);

/** Leaves out empty values, which Docker's client sends. */
const withoutEmpty = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(withoutEmpty);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, inner]) => [key, withoutEmpty(inner)] as const);
  return Object.fromEntries(entries.filter(([, inner]) => !isEmpty(inner)));
};

export const asShoal = (spec: ServiceSpec): object => {
  const { ForceUpdate: _, Networks: __, ContainerSpec, ...task } = spec.TaskTemplate;
  // Docker's client drops the address of a port, which decides its mode here.
  const Ports = spec.EndpointSpec?.Ports?.map(({ PublishMode: _, ...port }) => port);
  const Mounts = ((ContainerSpec['Mounts'] ?? []) as Mount[])
    .toSorted((a, b) => (a.Target < b.Target ? -1 : 1))
    .map(mountOf);
  const [Configs, Secrets] = ['Configs', 'Secrets'].map((key) =>
    ((ContainerSpec[key] ?? []) as Record<string, unknown>[]).map(withoutId),
  );
  const same = {
    ...spec,
    TaskTemplate: { ...task, ContainerSpec: { ...ContainerSpec, Mounts, Configs, Secrets } },
    EndpointSpec: { ...spec.EndpointSpec, Ports },
    Networks: networksOf(spec),
  };
  return Object(withoutEmpty(JSON.parse(JSON.stringify(same))));
};
