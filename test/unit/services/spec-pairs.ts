/** Generates pairs of specifications that differ in a few settings. */
import * as fc from 'fast-check';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';

/** Every variable, command, label and option of a driver has this in its value. */
export const MARKER = 'zq7';

const marked = [`${MARKER}a`, `${MARKER}b`];
const commands = marked.map((word) => ['run', word]);
const options = marked.map((o) => ({ o }));
const files = (type: string) =>
  ['11', '12', '22', '1'].map((ids) =>
    [...ids].map((id, at) => ({ [`${type}ID`]: id, [`${type}Name`]: `f${at}` })),
  );
const volume = (VolumeOptions: object) => [{ Type: 'volume', Source: 'v', Target: '/v', VolumeOptions }];

const CONTAINER: Record<string, unknown[]> = {
  Image: ['web:2', ...['a', 'b'].map((digit) => `web:1@sha256:${digit.repeat(64)}`)],
  Env: [
    [],
    null,
    ['A'],
    ['A='],
    ...marked.flatMap((x) => [
      [`DB_PW=${x}`, `A=${x}=1`, `2=${x}`],
      [`TOKEN=${x}`, `image=${x}`],
    ]),
  ],
  Args: [[], ...commands],
  Command: commands,
  User: ['', 'ann'],
  Init: [true, false],
  Configs: files('Config'),
  Secrets: files('Secret'),
  Mounts: [
    volume({}),
    ...options.flatMap((o) => [volume({ Labels: o }), volume({ DriverConfig: { Options: o } })]),
  ],
  'Healthcheck/Test': commands,
  'Healthcheck/Retries': [1, 2],
  'Labels/team': marked,
  'Labels/shoal.hook': marked,
  'Labels/shoal.host': ['a.test', 'b.test'],
  'Labels/shoal.create': options.map((StorageOpt) => JSON.stringify({ HostConfig: { StorageOpt } })),
};

const SERVICE: Record<string, unknown[]> = {
  Mode: [
    { Replicated: { Replicas: 1 } },
    { Replicated: { Replicas: 3 } },
    { Global: {} },
    { ReplicatedJob: {} },
  ],
  Networks: [[], [{ Target: 'n' }], ...options.map((DriverOpts) => [{ Target: 'n', DriverOpts }])],
  UpdateConfig: [{}, null, { Parallelism: 0 }, { Order: 'stop-first' }],
  'EndpointSpec/Mode': ['vip', 'dnsrr'],
  'EndpointSpec/Ports': [
    [],
    [{ TargetPort: 80 }],
    [{ TargetPort: 80, Protocol: 'udp' }],
    [{ TargetPort: 1, PublishedPort: 2 }],
  ],
  'Labels/team': marked,
  'Labels/com.docker.stack.image': ['web:1', 'web:2'],
  'Labels/shoal.host': ['a.test', 'b.test'],
  'Labels/shoal.stopped': ['true'],
  'Labels/shoal.backup': commands.map((before) => JSON.stringify([{ before }])),
  'TaskTemplate/ForceUpdate': [0, 1],
  'TaskTemplate/LogDriver/Options': options,
  'TaskTemplate/Resources/Limits': [{}, { MemoryBytes: 5 }, { NanoCPUs: 7 }],
};

type Setting = [path: string, value: unknown];

const settingsOf = (start: string, table: Record<string, unknown[]>): Setting[] =>
  Object.entries(table).flatMap(([path, values]) => values.map((value): Setting => [start + path, value]));

function specOf(settings: Setting[]): ServiceSpec {
  const spec = { Name: 'web', TaskTemplate: { ContainerSpec: { Image: 'web:1' } } };
  for (const [path, value] of settings) {
    const keys = path.split('/');
    let parent = Object(spec);
    for (const key of keys.slice(0, -1)) {
      parent[key] ??= {};
      parent = parent[key];
    }
    parent[keys.at(-1)!] = value;
  }
  return spec;
}

export async function specPairs(count: number): Promise<[ServiceSpec, ServiceSpec][]> {
  const setting = fc.constantFrom(
    ...settingsOf('', SERVICE),
    ...settingsOf('TaskTemplate/ContainerSpec/', CONTAINER),
  );
  const some = (maxLength: number) => fc.array(setting, { maxLength, size: 'max' });
  const settings = fc.tuple(some(30), some(5), some(5));
  const drawn = await fc.sample(fc.noBias(settings), { seed: 1, numRuns: count });
  return drawn.map(([both, old, now]) => [specOf([...both, ...old]), specOf([...both, ...now])]);
}
