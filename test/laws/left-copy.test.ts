/** No deploy takes a working service back to a copy that it has left, unless it is told to (rule D20). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { SCHEDULE_LABEL } from '../../protocol/base/formats/labels.ts';
import { die, running } from '../../sim/engine/engine.ts';
import { type Mesh, runFor } from '../../sim/mesh/mesh.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { answerTo, db, homeOf, image, mountedIn, onFileServer, said, TWO_REPLICAS } from './switches.ts';

const deploy = (mesh: Mesh, spec: ServiceSpec, isConfirmed = false): string =>
  said(mesh, {
    command: 'deploy',
    stack: 's',
    prune: true,
    services: [spec],
    confirm: isConfirmed ? 'all' : undefined,
  });

const named = (name: string, source: string, tag = 'good') => db(tag, source, { Name: `s_${name}` });

function onFirstCopy(first: string, second: string): Mesh {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, named('db', first));
  homeOf(mesh, first).engine.volumes.set(second, 0);
  return mesh;
}

/** Each story starts on the first copy, and returns the service, its live copy and the other one. */
const STORIES: Record<string, (mesh: Mesh, first: string, second: string) => [string, string, string]> = {
  'a switch': (mesh, first, second) => {
    deploy(mesh, named('db', second));
    return ['db', second, first];
  },
  'a switch and its rollback': (mesh, first, second) => {
    deploy(mesh, named('db', second));
    said(mesh, { command: 'rollback', service: 's_db' });
    return ['db', first, second];
  },
  'a switch and a failed update': (mesh, first, second) => {
    deploy(mesh, named('db', second));
    deploy(mesh, named('db', second, 'missing'));
    return ['db', second, first];
  },
  'a rename to a copy': (mesh, first, second) => {
    deploy(mesh, named('store', second));
    return ['store', second, first];
  },
};

const COPIES = [
  ['old', 'new'],
  ['/srv/old', '/srv/new'],
] as const;
const CASES = Object.keys(STORIES).flatMap((story) =>
  COPIES.flatMap((copies) => ['keeps', 'changes'].map((does) => [story, does, ...copies] as const)),
);

it.each(CASES)('after %s, a file that %s the name needs consent to mount %s or %s again', (...given) => {
  const [story, does, first, second] = given;
  const mesh = onFirstCopy(first, second);
  const [name, live, left] = STORIES[story]!(mesh, first, second);
  const file = named(does === 'keeps' ? name : 'third', left);
  expect(deploy(mesh, file)).toContain(`\`shoal stop s_${name}\``);
  expect(mountedIn(mesh)).toEqual([live]);
  if (does === 'keeps') said(mesh, { command: 'stop', names: [`s_${name}`] });
  const unconfirmed = answerTo(mesh, { command: 'deploy', stack: 's', prune: true, services: [file] });
  expect([unconfirmed, mountedIn(mesh).includes(left)]).toEqual([
    expect.stringContaining('[swapped-volume]'),
    false,
  ]);
  deploy(mesh, file, true);
  expect(mountedIn(mesh)).toEqual([left]);
});

it.each(['db', 'store'])('the previous file needs no consent if %s has failed on the copy', (name) => {
  for (const tag of ['crashes', 'missing']) {
    const mesh = onFirstCopy('old', 'new');
    said(mesh, { command: 'stop', names: ['s_db'] });
    deploy(mesh, named(name, 'new', tag));
    answerTo(mesh, { command: 'deploy', stack: 's', prune: true, services: [named('db', 'old')] });
    expect(mountedIn(mesh), tag).toEqual(['old']);
  }
});

it('a volume that returns at its own path is no outdated copy', () => {
  const mesh = releaseMesh(1, { image });
  for (const Source of ['imports', 'cache', 'imports']) {
    const spec = named('db', 'data');
    const own = { Type: 'volume', Source, Target: `/${Source}` };
    spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }, own];
    deploy(mesh, spec);
    expect(mountedIn(mesh).sort()).toEqual(['data', Source].sort());
  }
});

it('a job may write its folders in turn', () => {
  const mesh = onFirstCopy('/srv/a', '/srv/b');
  for (const folder of ['/srv/a', '/srv/b', '/srv/a']) {
    const job = { ...named('db', folder), Name: 's_export' };
    job.TaskTemplate.ContainerSpec.Image = 'migrate:good';
    job.TaskTemplate.RestartPolicy = { Condition: 'none' };
    expect(answerTo(mesh, { command: 'deploy', stack: 's', prune: true, services: [job] })).not.toContain(
      's_export: /data',
    );
  }
});

it.each([
  ['for each slot', (source: string) => named('db', `${source}{{.Task.Slot}}`)],
  ['on a file server', (source: string) => onFileServer(db('good', source, TWO_REPLICAS))],
])('the way back to a volume %s needs consent', (_, file) => {
  const mesh = releaseMesh(1, { image });
  deploy(mesh, file('old'));
  mesh.hosts[0]!.engine.volumes.set('new1', 0);
  deploy(mesh, file('new'), true);
  expect(deploy(mesh, file('old'))).toMatch(/would go back.*`shoal stop s_db`/);
  expect(mountedIn(mesh).join()).toMatch(/^(new1|new,new)$/);
});

it('the way back needs consent also if one replica has ended', () => {
  const mesh = releaseMesh(1, { image });
  const { engine } = mesh.hosts[0]!;
  function file(source: string): ServiceSpec {
    const spec = db('good', source, TWO_REPLICAS);
    spec.TaskTemplate.RestartPolicy = { Condition: 'on-failure' };
    return spec;
  }
  deploy(mesh, file('old'));
  for (const volume of ['new', 'new.2']) engine.volumes.set(volume, 0);
  deploy(mesh, file('new'), true);
  die(engine, running(engine)[0]!.name, 0);
  runFor(mesh, 30_000);
  expect(deploy(mesh, file('old'))).toContain('`shoal stop s_db`');
  expect(mountedIn(mesh).join()).toMatch(/^new[.2]*$/);
});

it.each([
  ['has left', ['new', 'old'], 'old, old.2 up to date from new, new.2'],
  ['has failed on', ['crashes', 'new'], 'new, new.2 up to date from old, old.2'],
  ['has on another host', ['new'], 'new, new.2 up to date from old, old.2'],
])('the advice names the copy that each replica %s', (how, steps, names) => {
  const mesh = releaseMesh(2, { image });
  // The limit gives each replica a volume, which it keeps afterwards.
  const apart = db('good', 'old', TWO_REPLICAS);
  apart.TaskTemplate.Placement = { MaxReplicas: 1 };
  deploy(mesh, apart);
  deploy(mesh, db('good', 'old', TWO_REPLICAS));
  const homes = [homeOf(mesh, 'old'), homeOf(mesh, 'old.2')];
  if (how === 'has on another host') homes.reverse();
  homes[0]!.engine.volumes.set('new', 0);
  homes[1]!.engine.volumes.set('new.2', 0);
  const answers = steps.map((step) =>
    deploy(mesh, step === 'crashes' ? db(step, 'new', TWO_REPLICAS) : db('good', step, TWO_REPLICAS)),
  );
  expect(answers.at(-1)).toContain(`bring ${names}, replica by replica`);
});

it('a scheduled job needs consent to go back, since it keeps its data between runs', () => {
  const mesh = releaseMesh(1, { image });
  mesh.hosts[0]!.engine.volumes.set('new', 0);
  const answers = ['old', 'new', 'old'].map((source) => {
    const job = db('good', source, { Mode: { ReplicatedJob: {} } });
    const Labels = { [SCHEDULE_LABEL]: '* * * * *' };
    Object.assign(job.TaskTemplate.ContainerSpec, { Image: 'migrate:good', Labels });
    runFor(mesh, 70_000);
    return deploy(mesh, job);
  });
  expect(answers.map((answer) => answer.includes('would go back'))).toEqual([false, false, true]);
});
