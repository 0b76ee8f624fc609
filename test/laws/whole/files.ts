/** The files of the stack `s`: a database, a cache, a migration, and a web service that waits for it. */

import type { ServiceSpec, UpdateConfig } from '../../../protocol/base/contract/spec.ts';
import * as label from '../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import type { ImageModel } from '../../../sim/engine/model.ts';

export const STACK = 's';
/** Every web container also listens here. Only a file that says so may publish this port. */
const ADMIN_PORT = 9_000;
const PUBLISHED_ADMIN_PORT = 9_090;
/** An access rule is attached to this name. */
export const PRIVATE_NAME = 'private.test';
const NEIGHBOUR_PORT = 7_000;

export interface StackFile {
  /** part of the image of the service in front; the containers crash if it contains `bad` */
  version: string;
  /** the migration fails if this contains `bad` */
  migration: string;
  /** has the addresses: `app` is `web` under a new name, and `edge` is a new service beside it */
  front: 'web' | 'app' | 'edge';
  replicas: number;
  /** the port of the containers */
  port: number;
  published: number | null;
  publishesAdmin: boolean;
  domain: string | null;
  /** null: the default network of the stack */
  network: string | null;
  /** the name under which the web containers look for the database */
  alias: string;
  usesCache: boolean;
  endpointMode: string | null;
  password: string;
  volume: string | null;
  /** a bind mount of the service in front */
  folder: { Source: string; ReadOnly: boolean } | null;
  constraints: string[];
  reservedBytes: number;
  update: UpdateConfig;
  labels: Record<string, string>;
  databaseLabels: Record<string, string>;
  migrationLabels: Record<string, string>;
  /** a service beside the one in front, which has addresses of its own and never fails */
  neighbour: { version: string; published: number; domain: string } | null;
}

export const FIRST_FILE: StackFile = {
  version: 'first',
  migration: 'first',
  front: 'web',
  replicas: 2,
  port: 80,
  published: 8_080,
  publishesAdmin: false,
  domain: 'a.test/api',
  network: 's_back',
  alias: 'pg',
  usesCache: false,
  endpointMode: null,
  password: 'one',
  volume: null,
  folder: null,
  constraints: [],
  reservedBytes: 0,
  update: {},
  labels: {},
  databaseLabels: {},
  migrationLabels: {},
  neighbour: null,
};

type Maps = 'update' | 'labels' | 'databaseLabels';
export type FileChange = Partial<StackFile>;

/** The settings of updates and the labels of web and database are merged, and all else is replaced. */
export function changed(file: StackFile, ...changes: (FileChange | undefined)[]): StackFile {
  const merged = (key: Maps) => Object.assign({}, file[key], ...changes.map((change) => change?.[key]));
  const maps = {
    update: merged('update'),
    labels: merged('labels'),
    databaseLabels: merged('databaseLabels'),
  };
  return Object.assign({}, file, ...changes, maps);
}

export const imageOf = ({ version, port }: StackFile): string => `web:${version}-${port}`;

export function imageModel(name: string): Partial<ImageModel> {
  const isBad = name.includes('bad');
  if (name.startsWith('migrate:')) return { exitMs: 2_000, exitCode: isBad ? 1 : 0 };
  const port = Number(name.split('-').at(-1));
  const listens = { ports: name.startsWith('web:') ? [port, ADMIN_PORT] : [port], afterMs: 500 };
  return isBad ? { listens, exitMs: 200, exitCode: 1 } : { listens };
}

export const isPrivate = ({ labels }: StackFile): boolean => labels[label.DOMAIN_ACCESS_LABEL] === 'staff';

export const hasPrivateName = ({ domain }: StackFile): boolean => domain?.startsWith(PRIVATE_NAME) ?? false;

export const neighbourAddresses = ({ neighbour }: StackFile): string[] =>
  neighbour ? [`port ${neighbour.published}`, neighbour.domain] : [];

function portsOf({ published, port, publishesAdmin }: StackFile) {
  const ports = published === null ? [] : [{ PublishedPort: published, TargetPort: port }];
  if (publishesAdmin) ports.push({ PublishedPort: PUBLISHED_ADMIN_PORT, TargetPort: ADMIN_PORT });
  return ports;
}

/** Returns the port of the containers for each address that the file opens. */
export function openedBy(file: StackFile): Map<string, number> {
  const opened = new Map(portsOf(file).map((one) => [`port ${one.PublishedPort}`, one.TargetPort]));
  if (file.domain !== null) opened.set(file.domain, file.port);
  for (const address of neighbourAddresses(file)) opened.set(address, NEIGHBOUR_PORT);
  return opened;
}

const SECRETS = [{ SecretName: 's_password', File: { Name: 'password' } }];
const CACHE_NETWORK = { Target: 's_side' };
const OF_STACK = { [STACK_LABEL]: STACK };
const AFTER_MIGRATION = { [label.DEPENDS_ON_LABEL]: 's_migrate:service_completed_successfully' };

/** A file names the default network only if it must. */
function networksOf({ network }: StackFile, others: object[] = []): Pick<ServiceSpec, 'Networks'> {
  if (network === null && others.length === 0) return {};
  return { Networks: [{ Target: network ?? 's_default' }, ...others] };
}

function webSpec(name: string, file: StackFile): ServiceSpec {
  const Mounts: object[] = [];
  if (file.volume) Mounts.push({ Type: 'volume', Source: file.volume, Target: '/data' });
  if (file.folder) Mounts.push({ Type: 'bind', Target: '/media', ...file.folder });
  const Labels: Record<string, string> = { ...OF_STACK, ...AFTER_MIGRATION, ...file.labels };
  if (file.domain !== null)
    Labels[label.DOMAINS_LABEL] = `http://${file.domain.replace('/', `:${file.port}/`)}`;
  return {
    Name: `s_${name}`,
    Labels,
    ...networksOf(file, file.usesCache ? [CACHE_NETWORK] : []),
    EndpointSpec: { Ports: portsOf(file), ...(file.endpointMode && { Mode: file.endpointMode }) },
    Mode: { Replicated: { Replicas: file.replicas } },
    ...(Object.keys(file.update).length > 0 && { UpdateConfig: file.update }),
    TaskTemplate: {
      ContainerSpec: { Image: imageOf(file), Secrets: SECRETS, Mounts },
      Placement: { Constraints: file.constraints },
      Resources: { Reservations: { MemoryBytes: file.reservedBytes } },
    },
  };
}

/** Behind `edge`, `web` keeps its first containers and has no address. */
function innerFile({ network, usesCache, replicas, update, labels: given }: StackFile): StackFile {
  // A service loses its access rule only if its file says so.
  const labels: Record<string, string> =
    given[label.DOMAIN_ACCESS_LABEL] === 'public' ? { [label.DOMAIN_ACCESS_LABEL]: 'public' } : {};
  return { ...FIRST_FILE, labels, network, usesCache, replicas, update, published: null, domain: null };
}

function neighbourSpecs(file: StackFile): ServiceSpec[] {
  if (!file.neighbour) return [];
  const { version, published, domain } = file.neighbour;
  const spec: ServiceSpec = {
    Name: 's_api',
    Labels: { ...OF_STACK, [label.DOMAINS_LABEL]: `http://${domain}:${NEIGHBOUR_PORT}` },
    ...networksOf(file),
    EndpointSpec: { Ports: [{ PublishedPort: published, TargetPort: NEIGHBOUR_PORT }] },
    TaskTemplate: { ContainerSpec: { Image: `api:${version}-${NEIGHBOUR_PORT}` } },
  };
  return [spec];
}

export function specsOf(file: StackFile): ServiceSpec[] {
  const Mounts = [{ Type: 'volume', Source: 's_rows', Target: '/rows' }];
  const database: ServiceSpec = {
    Name: 's_db',
    Labels: { ...OF_STACK, ...file.databaseLabels },
    Networks: [{ Target: file.network ?? 's_default', Aliases: [file.alias] }],
    TaskTemplate: { ContainerSpec: { Image: 'db:5-5432', Secrets: SECRETS, Mounts } },
  };
  const cache: ServiceSpec = {
    Name: 's_cache',
    Labels: OF_STACK,
    Networks: [CACHE_NETWORK],
    TaskTemplate: { ContainerSpec: { Image: 'cache:1-6379' } },
  };
  const migration: ServiceSpec = {
    Name: 's_migrate',
    Labels: { ...OF_STACK, ...file.migrationLabels },
    ...networksOf(file),
    TaskTemplate: {
      ContainerSpec: { Image: `migrate:${file.migration}` },
      RestartPolicy: { Condition: 'none' },
    },
  };
  const inner = file.front === 'edge' ? [webSpec('web', innerFile(file))] : [];
  return [database, cache, migration, ...neighbourSpecs(file), ...inner, webSpec(file.front, file)];
}
