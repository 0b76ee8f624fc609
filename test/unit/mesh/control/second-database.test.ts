/** No command puts a second server on the files of a database (rules D9, D16). */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { ALLOW_OTHER_WRITERS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { ofKind } from '../findings.ts';
import { deploying, usersMesh } from '../users.ts';
import { DATABASE, mounting } from './system-folders.ts';

function withContainer(spec: ServiceSpec, more: object): ServiceSpec {
  Object.assign(spec.TaskTemplate.ContainerSpec, more);
  return spec;
}

describe("replicas on PostgreSQL's folder", () => {
  function answerTo(mounts: string, Env: string[]): string {
    const spec = withContainer(mounting('db', mounts.split(' '), { replicas: 2 }), { Env });
    return usersMesh(1).tell(deploying(null, [spec]));
  }

  it.each([
    ['data:/pgdata', ['PGDATA=/pgdata']],
    ['data:/data', ['PGDATA=/data/postgres/']],
    ['/srv/db:/pgdata', ['PGDATA=/pgdata']],
    ['data:/var/lib/postgresql/18/docker', []],
  ])('are refused for %s with %j', (mount, Env) => {
    expect(answerTo(mount, Env)).toMatch(ofKind('shared-volume', 'run one replica'));
  });

  it.each([
    ['uploads:/data', [`PGDATA=${DATABASE}`]],
    ['uploads:/data', ['PGDATA=']],
    ['uploads:/data/uploads', ['PGDATA=/data/postgres']],
  ])('do not include those with %s and %j', (mount, Env) => {
    expect(answerTo(mount, Env)).toBe('');
  });

  it('may share a volume around their own ones', () => {
    expect(answerTo('dumps:/data pg{{.Task.Slot}}:/data/postgres', ['PGDATA=/data/postgres'])).toBe('');
  });

  it('are told how an app that has only inherited the variable keeps its one volume', () => {
    expect(answerTo('uploads:/data', ['PGDATA=/data/postgres'])).toContain('allow_other_writers');
  });
});

describe("a Docker client's second service on a database's volume", () => {
  const writer = (name: string, settings = {}, mount = `data:${DATABASE}`) =>
    mounting(name, [mount], { image: 'postgres:17', ...settings });
  const helper = () => withContainer(writer('dump'), { Args: ['sh', '-c', 'dump-hourly'] });
  const inFolder = (name: string) => withContainer(writer(name), { Env: [`PGDATA=${DATABASE}/${name}`] });
  const inSubpath = (Subpath: string) =>
    withContainer(writer(Subpath), {
      Mounts: [{ Type: 'volume', Source: 'data', Target: DATABASE, VolumeOptions: { Subpath } }],
    });

  function afterFirst(first: ServiceSpec) {
    const { tell } = usersMesh(1);
    const create = (spec: ServiceSpec): string => tell(deploying(null, [spec], { edit: 'new' }));
    expect(create(first)).toBe('');
    return { tell, create };
  }

  it('is refused if it is the same server under a new name, until the old one is removed', () => {
    const { tell, create } = afterFirst(writer('db'));
    const renamed = writer('database', { image: 'postgres:17.2' });
    expect(create(renamed)).toMatch(ofKind('shared-volume', 'docker service rm db'));
    tell({ command: 'removeServices', services: ['db'] });
    expect(create(renamed)).toBe('');
  });

  it('is refused with the same PGDATA', () => {
    const renamed = { ...inFolder('db'), Name: 'database' };
    expect(afterFirst(inFolder('db')).create(renamed)).toMatch(ofKind('shared-volume', 'service rm db'));
  });

  it.each<[string, ServiceSpec, ServiceSpec]>([
    ['it has another command', writer('db'), helper()],
    ['the first one has another command', helper(), writer('db')],
    ['it has another image', writer('db'), writer('backup', { image: 'restic:1' })],
    ['it has another volume', writer('db'), writer('two', {}, `other:${DATABASE}`)],
    ['it has another PGDATA', inFolder('db'), inFolder('two')],
    ['it has another subpath', inSubpath('db'), inSubpath('two')],
    ['the first one has no replica', writer('db', { replicas: 0 }), writer('two')],
    ['it allows that', writer('db'), writer('two', { Labels: { [ALLOW_OTHER_WRITERS_LABEL]: 'true' } })],
    ['the volume holds no database', writer('web', {}, 'files'), writer('worker', {}, 'files')],
  ])('is accepted if %s', (_, first, second) => {
    expect(afterFirst(first).create(second)).toBe('');
  });
});
