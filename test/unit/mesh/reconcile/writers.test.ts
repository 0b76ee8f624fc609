/**
 * A task does not start beside another container that writes its volume, unless they share it by design
 * (rule D16).
 */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { SoleWriterPlan } from '../../../../protocol/base/engine.ts';
import { ALLOW_OTHER_WRITERS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { volumeWriterFromLabels, whyBlockedByWriter } from '../../../../protocol/model/volumes/writers.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { command, commandOk, heal, type Mesh, runFor, split, stateOf } from '../../../../sim/mesh/mesh.ts';
import { ofKind, told } from '../findings.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const writer = (name: string, over: Partial<ServiceSpec> = {}): ServiceSpec => ({
  Name: `shop_${name}`,
  TaskTemplate: {
    ContainerSpec: { Image: 'db:1', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
  },
  ...over,
});

/** Its containers take 8 s to end, as databases do. */
const slowMesh = (hosts = 1): Mesh => readyMesh(hosts, { image: () => ({ stopMs: 8_000 }) });

const deploy = (mesh: Mesh, services: ServiceSpec[], prune = false, at = 1) =>
  commandOk(mesh, hostOf(mesh, at), { command: 'deploy', stack: 'shop', services, prune });

const writersOn = (mesh: Mesh): number[] => mesh.hosts.map(({ engine }) => running(engine).length);

/** Lets the time pass, and returns the most containers that one host ran at once. */
function mostWriters(mesh: Mesh, seconds: number): number {
  let most = 0;
  for (let ms = 0; ms < seconds * 1_000; ms += 50) {
    runFor(mesh, 50);
    most = Math.max(most, ...writersOn(mesh));
  }
  return most;
}

function tasks(mesh: Mesh): string[] {
  const state = stateOf(hostOf(mesh, 1));
  return [...state.services.values()]
    .flatMap((one) => serviceTasks(state, one))
    .map((task) => `${task.name} ${task.state}: ${task.message}`)
    .sort();
}

function withDatabase(): Mesh {
  const mesh = slowMesh();
  deploy(mesh, [writer('db')]);
  atRest(mesh, 10_000);
  return mesh;
}

describe('a task that writes a volume', () => {
  it.each([
    ['rm and a new deploy', 'db', true],
    ['a rename with --prune', 'database', false],
  ])('starts after %s only when the former container has ended', (_, name, isRemoved) => {
    const mesh = withDatabase();
    if (isRemoved) commandOk(mesh, hostOf(mesh, 1), { command: 'removeStack', stack: 'shop' });
    deploy(mesh, [writer(name)], true);
    expect(mostWriters(mesh, 3)).toBe(1);
    expect(tasks(mesh)).toEqual([
      expect.stringMatching(/pending: waiting for container shop_db.1.* an old task/),
    ]);
    expect(mostWriters(mesh, 15)).toBe(1);
    expect(tasks(mesh)).toEqual([`shop_${name}.1 running: null`]);
  });

  it('waits for a service that has left the file, until the file has both', () => {
    const mesh = withDatabase();
    deploy(mesh, [writer('database')]);
    expect(mostWriters(mesh, 200)).toBe(1);
    expect(tasks(mesh)).toEqual([
      expect.stringMatching(/^shop_database.1 pending: .*--prune/),
      'shop_db.1 running: null',
    ]);
    deploy(mesh, [writer('database'), writer('db')]);
    expect(mostWriters(mesh, 5)).toBe(2);
  });

  it('starts beside services of its file, and beside any writer with allow_other_writers', () => {
    const mesh = withDatabase();
    deploy(mesh, [writer('db'), writer('worker')]);
    deploy(mesh, [writer('other', { Labels: { [ALLOW_OTHER_WRITERS_LABEL]: 'true' } })]);
    expect(mostWriters(mesh, 5)).toBe(3);
  });

  it('is updated although a container of the same image has run beside it', () => {
    const mesh = withDatabase();
    const other = { ...writer('db', { Labels: { [ALLOW_OTHER_WRITERS_LABEL]: 'true' } }), Name: 'blog_db' };
    commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: 'blog', services: [other] });
    runFor(mesh, 5_000);
    commandOk(mesh, hostOf(mesh, 1), { command: 'update', service: 'shop_db', change: { image: 'db:2' } });
    runFor(mesh, 30_000);
    expect(tasks(mesh)).toEqual(['blog_db.1 running: null', 'shop_db.1 running: null']);
  });

  it('waits for its twin from a partition', () => {
    const mesh = slowMesh(2);
    split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2)]);
    runFor(mesh, 20_000);
    for (const at of [1, 2]) deploy(mesh, [writer('db')], false, at);
    runFor(mesh, 10_000);
    heal(mesh);
    expect(mostWriters(mesh, 60)).toBe(1);
    expect(tasks(mesh)).toContainEqual(expect.stringContaining("`shoal service rm 'shop_db~2'`"));
  });
});

it('a deploy that names a service of another stack is refused', () => {
  const mesh = slowMesh();
  deploy(mesh, [writer('x_db')]);
  const answer = command(mesh, hostOf(mesh, 1), {
    command: 'deploy',
    stack: 'shop_x',
    services: [writer('x_db')],
  });
  runFor(mesh, 100);
  expect(told(answer.result)).toMatch(ofKind('other-stack', 'shop_x_db', 'stack shop'));
});

describe('a container that shoal has not started', () => {
  const task: SoleWriterPlan = {
    ...{ volumes: ['data'], slot: 's1.1', service: 's1', name: 'shop_db', stack: 'shop' },
    ...{ image: 'postgres:15@sha256:0a', partners: [], living: {} },
  };
  const why = (image: string, labels = {}, volumes = ['data']) =>
    whyBlockedByWriter(task, [volumeWriterFromLabels('other', image, labels, volumes)]);

  it('blocks a task if it belongs to a project of the same name, or runs the same repository', () => {
    expect(why('backup', { 'com.docker.compose.project': 'shop' })).toContain('Compose project');
    for (const image of ['docker.io/library/postgres:14', 'postgres@sha256:1b'])
      expect(why(image)).toContain('same image');
  });

  it('blocks nothing if it is another program, or writes another volume', () => {
    expect([
      why('backup', { 'com.docker.compose.project': 'tools' }),
      why('postgres:15', {}, ['other']),
    ]).toEqual([null, null]);
  });
});
