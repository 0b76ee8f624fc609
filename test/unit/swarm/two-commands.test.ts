/**
 * One file, deployed in turns by `docker stack deploy` and `shoal deploy`, replaces no container (rule A2).
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { INGRESS_PORTS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { SPEC_OPTIONS } from '../../../protocol/model/services/options/index.ts';
import { labelGroup } from '../../../protocol/rows/records/label.ts';
import { dropUnknownKeys, SERVICE_BODY_KEYS } from '../../../protocol/views/swarm/api-keys.ts';
import { load } from '../compose/load-text.ts';
import { oneHost } from './one-host.ts';

const { cases }: { cases: { name: string; yaml: string[]; specs: ServiceSpec[] }[] } = JSON.parse(
  readFileSync(new URL('../compose/docker-stack-deploy.json', import.meta.url), 'utf8'),
);

/** Docker's client ignores an empty entrypoint, so that file means something else to it. */
const alike = cases.filter(({ yaml }) => !yaml.some((line) => /entrypoint: *(\[\]|""|'')/.test(line)));

describe.each(['docker', 'shoal'])('after %s', (first) => {
  it.each(alike)('$name stays unchanged', ({ yaml, specs }) => {
    const { byShoal, byDocker } = oneHost();
    const turns = [() => specs.flatMap(byDocker), () => byShoal(yaml.join('\n'), { confirm: 'all' })];
    if (first === 'shoal') turns.reverse();
    turns[0]?.();
    const later = [1, 0, 1].flatMap((turn) => turns[turn]?.() ?? []);
    // Docker's client has opened the ports on every host, and shoal's first deploy confines them (rule E1).
    const confines = ({ changed }: DeployResult, at: number): boolean =>
      first === 'docker' && at < specs.length && changed?.join() === labelGroup(INGRESS_PORTS_LABEL);
    expect(later.filter((one, at) => one.result !== 'unchanged' && !confines(one, at))).toEqual([]);
  });
});

it('a real change is still one, and only it is listed', () => {
  const { byShoal, byDocker } = oneHost();
  const Labels = { 'com.docker.stack.namespace': 'st' };
  const Mounts = [{ Type: 'volume', Source: 'st_data', Target: '/data', VolumeOptions: { Labels } }];
  byDocker({
    Name: 'st_db',
    Labels: { ...Labels, 'com.docker.stack.image': 'db:1' },
    TaskTemplate: {
      ContainerSpec: { Image: 'db:1', Labels, Mounts, Privileges: { NoNewPrivileges: false } },
      Networks: [{ Target: 'st_default', Aliases: ['db'] }],
    },
  });
  const changes = (keys: string) =>
    byShoal(`{services: {db: {image: 'db:1', ${keys}}}, volumes: {data: {}}}`)[0]?.changes;
  expect(changes('volumes: [data:/data]')).toEqual([]);
  expect(changes('volumes: [data:/data], environment: [A=1]')).toEqual(['environment A']);
  expect(changes("volumes: ['data:/data:ro'], environment: [A=1]")).toEqual(['mounts']);
});

it('a service that an earlier version has stored for Docker stays unchanged, with its digest, platforms and port', () => {
  const { byShoal, byDocker, services } = oneHost();
  const Labels = { 'com.docker.stack.namespace': 'st' };
  const posted = (PublishedPort: number): ServiceSpec => ({
    Name: 'st_web',
    Labels: { ...Labels, 'com.docker.stack.image': 'web' },
    TaskTemplate: {
      ContainerSpec: { Image: `web:latest@sha256:${'a'.repeat(64)}`, Labels, Privileges: {} },
      Placement: { Platforms: [{ Architecture: 'amd64', OS: 'linux' }] },
    },
    EndpointSpec: { Ports: [{ Protocol: 'tcp', PublishMode: 'ingress', TargetPort: 80, PublishedPort }] },
  });
  byDocker(posted(30_000));
  const { generation } = services()[0]!;
  expect(byShoal('services: {web: {image: web, ports: [80]}}')).toMatchObject([{ result: 'unchanged' }]);
  byDocker(posted(0));
  expect(services()[0]?.generation).toBe(generation);
});

it('`docker stack deploy` keeps external volumes shared among replicas', () => {
  const { byShoal, byDocker } = oneHost();
  const file = '{services: {db: {image: db:1, volumes: [data:/data]}}, volumes: {data: {external: true}}}';
  const [spec] = load(file).services as [ServiceSpec];
  const { 'shoal.external': external, ...Labels } = spec.Labels ?? {};
  byShoal(file);
  expect([external, byDocker({ ...spec, Labels })]).toMatchObject(['data', [{ result: 'unchanged' }]]);
});

it('a chosen port is in Endpoint alone, and keeps its number until the client names one', () => {
  const { byDocker, shown } = oneHost();
  const port = { Protocol: 'tcp', PublishMode: 'ingress', TargetPort: 80 } as const;
  const spec = {
    Name: 'web',
    TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
    EndpointSpec: { Ports: [port] },
  };
  byDocker(spec);
  expect(byDocker(spec)).toMatchObject([{ result: 'unchanged' }]);
  byDocker({ ...JSON.parse(JSON.stringify(shown().Spec)), Mode: { Replicated: { Replicas: 2 } } });
  const numbered = { ...port, PublishedPort: 30_000 };
  expect([shown().Spec.Labels, shown().Spec.EndpointSpec?.Ports, shown().Endpoint.Ports]).toEqual([
    {},
    [port],
    [numbered],
  ]);
  byDocker({ ...spec, EndpointSpec: { Ports: [numbered] } });
  expect(shown().Spec.EndpointSpec?.Ports).toEqual([numbered]);
});

it("keys outside Docker's API are dropped and named, and no option is among them", () => {
  const ignored: string[] = [];
  const body = {
    Version: 3,
    EndpointSpec: { ExposedPorts: [1], Ports: [{ targetPORT: 80, Port: 1 }] },
    Labels: { a: 'b' },
  };
  expect(dropUnknownKeys(body, SERVICE_BODY_KEYS, ignored)).toEqual({
    EndpointSpec: { Ports: [{ TargetPort: 80 }] },
    Labels: { a: 'b' },
  });
  expect(ignored).toEqual(['Version', 'EndpointSpec.ExposedPorts', 'EndpointSpec.Ports[0].Port']);
  for (const { key } of SPEC_OPTIONS) {
    const spec = key.split('.').reduceRight<unknown>((inner, name) => ({ [name]: inner }), 1);
    expect(dropUnknownKeys(spec, SERVICE_BODY_KEYS, [])).toEqual(spec);
  }
});
