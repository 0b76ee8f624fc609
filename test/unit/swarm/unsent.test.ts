/** `docker stack deploy` keeps the settings of `shoal deploy` that it cannot send (rule A2). */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { runFor } from '../../../sim/mesh/mesh.ts';
import { oneHost } from './one-host.ts';

const read = (name: string): string =>
  readFileSync(new URL(`../compose/real/${name}`, import.meta.url), 'utf8');
const FILE = read('unsent.yml');
const POSTED: ServiceSpec[] = JSON.parse(read('recorded.json')).cases['unsent.yml'];
const postedOf = (name: string): ServiceSpec => POSTED.find(({ Name }) => Name === `st_${name}`)!;

function withContainer(spec: ServiceSpec, more: object): ServiceSpec {
  const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, ...more };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
}

function deployed(text = FILE) {
  const one = oneHost();
  one.byShoal(text);
  const specOf = (name: string): ServiceSpec => one.services().find(({ spec }) => spec.Name === name)!.spec;
  return { ...one, specOf };
}

describe.each(POSTED)('$Name', (posted) => {
  it('is not changed by the same file', () => {
    const { byDocker } = deployed();
    expect(byDocker(posted)).toMatchObject([{ result: 'unchanged' }]);
  });

  it('gets only the edits of the file, one after the other', () => {
    const { byDocker, specOf, mesh } = deployed();
    const before = specOf(posted.Name);
    for (const Env of [['A=1'], ['A=2']]) {
      byDocker(withContainer(posted, { Env }));
      runFor(mesh, 1_000);
      expect(specOf(posted.Name)).toEqual(withContainer(before, { Env }));
    }
  });
});

it('`shoal deploy` removes a setting, and Docker does not bring it back', () => {
  const { byShoal, byDocker, specOf } = deployed();
  byShoal(FILE.replace('    privileged: true\n', ''));
  byDocker(postedOf('meter'));
  expect(Object.keys(specOf('st_meter').TaskTemplate.ContainerSpec.Labels ?? {})).not.toContain(
    'shoal.privileged',
  );
});

it.each([true, false])('keeps `data: %s` of an anonymous volume, with or without its mount', (isData) => {
  const mount = `{type: volume, target: /store, x-shoal: {data: ${isData}}}`;
  const { byDocker, specOf } = deployed(`services: {meter: {image: meter, volumes: [${mount}]}}`);
  const mounts = () => specOf('st_meter').TaskTemplate.ContainerSpec['Mounts'];
  const before = mounts();
  for (const Mounts of [[{ Type: 'volume', Target: '/store' }], []]) {
    byDocker(withContainer(postedOf('meter'), { Mounts }));
    expect(mounts()).toEqual(before);
  }
});

it('keeps the `data` that `docker service update` has added, until that command removes it', () => {
  const { byDocker, services } = oneHost();
  const posted = postedOf('meter');
  const edited = (Mounts: object[]): ServiceSpec => {
    const spec = withContainer(posted, { Mounts });
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Runtime: 'container' } };
  };
  const hasMount = () => JSON.stringify(services()[0]?.spec).includes('/store');
  byDocker(posted);
  byDocker(
    edited([{ Type: 'volume', Target: '/store', VolumeOptions: { Labels: { 'shoal.data': 'true' } } }]),
  );
  byDocker(posted);
  expect(hasMount()).toBe(true);
  byDocker(edited([]));
  byDocker(posted);
  expect(hasMount()).toBe(false);
});

it('a service that only Docker has deployed loses a label that has left its file', () => {
  const { byDocker, services } = oneHost();
  const plain = postedOf('meter');
  const Labels = { ...plain.TaskTemplate.ContainerSpec.Labels, 'shoal.privileged': 'true' };
  byDocker(withSpecLabels(withContainer(plain, { Labels }), { 'shoal.rebalance': 'false' }));
  byDocker(plain);
  expect(JSON.stringify(services()[0]?.spec)).not.toMatch(/privileged|rebalance/);
});

it('so does a service of `shoal deploy`, if Docker has added that label', () => {
  const { byDocker, specOf } = deployed();
  byDocker(withSpecLabels(postedOf('meter'), { 'shoal.rebalance': 'false' }));
  byDocker(postedOf('meter'));
  expect(JSON.stringify(specOf('st_meter'))).not.toContain('rebalance');
});

it('keeps what `shoal deploy` has added to a service that Docker created', () => {
  const { byShoal, byDocker } = oneHost();
  byDocker(postedOf('meter'));
  byShoal(FILE);
  expect(byDocker(postedOf('meter'))).toMatchObject([{ result: 'unchanged' }]);
});

it('a port that gets another number stays at its address', () => {
  const { byDocker, specOf } = deployed();
  const Ports = [{ Protocol: 'tcp', PublishMode: 'ingress', TargetPort: 5432, PublishedPort: 6543 }] as const;
  byDocker({ ...postedOf('db'), EndpointSpec: { Ports: [...Ports] } });
  expect(specOf('st_db')).toMatchObject({
    EndpointSpec: { Ports: [{ PublishMode: 'host', PublishedPort: 6543 }] },
    TaskTemplate: { ContainerSpec: { Labels: { 'shoal.port-addresses': '127.0.0.1:6543:5432/tcp' } } },
  });
});

it('what the file says wins', () => {
  const { byDocker, specOf } = deployed();
  const probe = postedOf('probe');
  byDocker({ ...probe, TaskTemplate: { ...probe.TaskTemplate, Networks: [{ Target: 'st_back' }] } });
  expect(specOf('st_probe').Networks).toEqual([{ Target: 'st_back' }]);
  expect(JSON.stringify(specOf('st_probe'))).not.toContain('shoal.network');
  const Mounts = [{ Type: 'volume', Source: 'st_run', Target: '/run' }];
  byDocker(withContainer(postedOf('app'), { Mounts }));
  expect(specOf('st_app').TaskTemplate.ContainerSpec['Mounts']).toEqual(Mounts);
});

it('names what stays', () => {
  const { keptBy } = deployed();
  expect(keptBy(postedOf('app'))).toEqual(expect.arrayContaining(['mounts', 'security opt', 'start order']));
  expect(keptBy(postedOf('meter'))).toEqual(expect.arrayContaining(['devices', 'privileged']));
});

it('a file whose variable is not set empties no value, and is told the command that does', () => {
  const { byDocker } = oneHost();
  const withKey = (value: string) => withContainer(postedOf('meter'), { Env: [`KEY=${value}`] });
  byDocker(withKey('hush'));
  expect(() => byDocker(withKey(''))).toThrow('docker service update --env-add KEY= st_meter');
  const edited = withKey('');
  const TaskTemplate = { ...edited.TaskTemplate, Runtime: 'container' };
  expect(byDocker({ ...edited, TaskTemplate })).toMatchObject([{ result: 'updated' }]);
  expect(byDocker(withKey(''))).toMatchObject([{ result: 'unchanged' }]);
});
