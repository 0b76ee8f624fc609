/**
 * The readers of a folder run on its writer's host, and lose none of the files that were copied for them
 * before (rule D6).
 */
import { describe, expect, it } from 'vitest';
import { oneOffSpec } from '../../../../../agent/features/run/spec.ts';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { copyState } from '../../../../../protocol/control/commands/copy-state.ts';
import {
  type ComparedLocalFile,
  checkLocalFiles,
} from '../../../../../protocol/control/commands/deploy/local-files.ts';
import { executeCommand } from '../../../../../protocol/control/commands/execute.ts';
import { volumeHome } from '../../../../../protocol/model/volumes/home.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import { commandOk, deploy, type Mesh, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { load } from '../../../compose/load-text.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const on = (host: string) => ({ deploy: { placement: { constraints: [`node.hostname==${host}`] } } });
const reader = (path: string, more: object = {}) => ({ image: 'x', volumes: [`${path}:/a:ro`], ...more });
const writer = (path: string, more: object = {}) => ({ image: 'x', volumes: [`${path}:/b`], ...more });
const stack = (front: object, app: object, top: object = {}): ServiceSpec[] =>
  load(JSON.stringify({ services: { front, app }, ...top })).services;
const deploying = (services: ServiceSpec[]) => ({ command: 'deploy' as const, stack: 'st', services });

function countsAfter(mesh: Mesh, services: ServiceSpec[]): number[] {
  deploy(mesh, hostOf(mesh, 1), ...services);
  atRest(mesh, 60_000);
  return mesh.hosts.map(({ engine }) => running(engine).length);
}

const answerTo = (mesh: Mesh, services: ServiceSpec[]): string =>
  JSON.stringify(executeCommand(copyState(stateOf(hostOf(mesh, 1))), deploying(services)));

describe('a reader', () => {
  it.each([
    ['/srv/media/img', '/srv/media'],
    ['/srv/media', '/srv/media/img'],
  ])('of %s runs all its tasks beside the writer of %s', (read, written) => {
    const services = stack(reader(read, { scale: 3 }), writer(written, on('h2')));
    expect(countsAfter(readyMesh(2), services)).toEqual([0, 4]);
  });

  it('takes a new writer to the host that its constraints allow', () => {
    expect(countsAfter(readyMesh(2), stack(reader('/srv/a', on('h2')), writer('/srv/a')))).toEqual([0, 2]);
  });

  it("gets its own new volume on the writer's host", () => {
    const front = { image: 'x', volumes: ['/srv/a:/a:ro', '/srv/logs:/logs'] };
    expect(countsAfter(readyMesh(2), stack(front, writer('/srv/a', on('h2'))))).toEqual([0, 2]);
  });

  it('starts in a missing folder before its writer, which joins it later', () => {
    const mesh = readyMesh(2);
    for (const { engine } of mesh.hosts) engine.lacks.add('path:/srv/a');
    const front = reader('/srv/a', { scale: 2 });
    expect(countsAfter(mesh, stack(front, writer('/srv/a', { profiles: ['tools'] })))).toEqual([2, 0]);
    expect(countsAfter(mesh, stack(front, writer('/srv/a')))).toEqual([3, 0]);
  });

  it('that runs already moves to a new writer', () => {
    const mesh = readyMesh(2);
    const front = reader('/srv/a', { scale: 2 });
    expect(countsAfter(mesh, stack(front, writer('/srv/b', on('h2'))).slice(0, 1))).toEqual([1, 1]);
    expect(countsAfter(mesh, stack(front, writer('/srv/a', on('h2'))))).toEqual([0, 3]);
  });

  it("is refused if its constraints rule out the writer's host", () => {
    const mesh = readyMesh(2);
    const apart = stack(reader('/srv/a', on('h1')), writer('/srv/a', on('h2')));
    expect(answerTo(mesh, apart)).toContain('no host meets the constraints of all of them');
    countsAfter(mesh, apart.slice(1));
    expect(answerTo(mesh, apart)).toContain('st_front: its data is in /srv/a on h2, but its constraints');
  });

  describe('of two writers', () => {
    const withWriters = (one: object, other: object): ServiceSpec[] => {
      const services = { front: reader('/srv/a'), x: writer('/srv/a/x', one), y: writer('/srv/a/y', other) };
      return load(JSON.stringify({ services })).services;
    };

    it('is refused if they have to run on different hosts', () => {
      const mesh = readyMesh(2);
      const apart = withWriters(on('h1'), on('h2'));
      expect(answerTo(mesh, apart)).toContain('no host meets the constraints of all of them');
      countsAfter(mesh, apart.slice(1, 2));
      expect(answerTo(mesh, apart)).toContain('no host meets the constraints of all of them');
    });

    it('takes a free writer to the host of the other', () => {
      expect(countsAfter(readyMesh(2), withWriters({}, on('h2')))).toEqual([0, 3]);
    });
  });

  it('stays where it runs if a one-off command asks for another host', () => {
    const mesh = readyMesh(2);
    const services = stack(reader('/srv/a/b'), writer('/srv/a', { profiles: ['tools'] }));
    expect(countsAfter(mesh, services)).toEqual([1, 0]);
    const command = oneOffSpec(services[0]!, { host: hostOf(mesh, 2).id }, 'abcd');
    commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [command] });
    expect(volumeHome(stateOf(hostOf(mesh, 1)), '/srv/a')).toBe(hostOf(mesh, 1).id);
  });

  it("above a writer is refused while the writer's host lacks its other files", () => {
    const mesh = readyMesh(2);
    const services = stack(reader('/srv/site'), writer('/srv/site/data', on('h2')));
    const about = { isOfProject: true, inode: '', isHere: false, empty: [], silent: [] };
    const check = (name: string): string => {
      const folder = {
        ...about,
        path: '/srv/site',
        written: './site',
        isFile: false,
        filled: [hostOf(mesh, 2).id],
      };
      const file = {
        ...about,
        path: `/srv/site/${name}`,
        written: `./site/${name}`,
        isFile: true,
        filled: [],
      };
      const result = checkLocalFiles(stateOf(hostOf(mesh, 1)), deploying(services), [folder, file]);
      return 'code' in result ? result.message : 'accepted';
    };
    expect(check('index.html')).toContain(
      'st_front will mount /srv/site on h2, but h2 lacks ./site/index.html',
    );
    expect(check('data/upload')).toBe('accepted');
    countsAfter(mesh, services);
    expect(check('index.html')).toBe('accepted');
  });
});

describe('a reader that has had a copy so far', () => {
  const mesh = readyMesh(2);
  const app = writer('/srv/media', on('h2'));
  const front = { image: 'x', configs: [{ source: 'media', target: '/a' }] };
  const files = [{ kind: 'config' as const, name: 'st_media', bytes: new Uint8Array(1), isFolder: false }];
  const before = stack(front, app, { configs: { media: { content: 'x' } } });
  commandOk(mesh, hostOf(mesh, 1), { ...deploying(before), files });
  atRest(mesh, 60_000);
  const corrected = stack(reader('/srv/media'), app);
  const [first, second] = [hostOf(mesh, 1).id, hostOf(mesh, 2).id];

  function check(logo: Partial<ComparedLocalFile>, services = corrected): string {
    const about = {
      isOfProject: true,
      inode: '',
      isHere: false,
      filled: [first, second],
      empty: [],
      silent: [],
    };
    const compared = [
      { ...about, path: '/srv/media', written: './media', isFile: false },
      { ...about, path: '/srv/media/logo', written: './media/logo', isFile: true, ...logo },
    ];
    const result = checkLocalFiles(stateOf(hostOf(mesh, 1)), deploying(services), compared);
    return 'code' in result ? result.message : 'accepted';
  }

  it("is refused while the writer's host lacks one of the files", () => {
    expect(check({ filled: [first] })).toContain('but h2 lacks ./media/logo');
    expect(check({ filled: [first], silent: [second] })).toContain('h2 did not report');
    expect(check({ filled: [second] })).toBe('accepted');
  });

  it('needs the files on every host if it is global', () => {
    const everywhere = stack(reader('/srv/media', { deploy: { mode: 'global' } }), app);
    expect(check({ filled: [second] }, everywhere)).toContain('but h1 lacks ./media/logo');
  });

  it('is corrected with a note, which comes only once', () => {
    expect(answerTo(mesh, corrected)).toContain('st_front: its tasks no longer get a copy of /srv/media');
    expect(countsAfter(mesh, corrected)).toEqual([0, 2]);
    expect(answerTo(mesh, corrected)).not.toContain('no longer');
    expect(check({ filled: [first] })).toBe('accepted');
  });
});
