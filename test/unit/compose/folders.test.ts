/**
 * Folders and files of hosts, and folders in memory: each way to write them gives the right mount, and few
 * notes.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { load, mistakes, withKeys } from './load-text.ts';

const env = { HOME: '/users/ann' };

const mountsOf = (...lines: string[]): unknown =>
  load(withKeys(...lines), { env }).services[0]!.TaskTemplate.ContainerSpec['Mounts'];

const inFolder = (name: string) => expect.stringMatching(new RegExp(`^/.+/shoal-compose-[^/]+${name}$`));
const bind = (Source: unknown, more: object = {}) => ({ Type: 'bind', Source, Target: '/a', ...more });

describe('a folder or file of the host', () => {
  it.each<[volume: string, mount: object]>([
    ['/srv/data:/a', bind('/srv/data')],
    ['/srv//x/../data/:/a:rw', bind('/srv/data')],
    ['./data:/a', bind(inFolder('/data'))],
    ['.:/a', bind(inFolder(''))],
    ['../data:/a', bind(expect.stringMatching(/^\/.*data$/))],
    ['~/data:/a', bind('/users/ann/data')],
    ['~:/a', bind('/users/ann')],
    ['./x.conf:/a:ro', bind(inFolder('/x.conf'), { ReadOnly: true })],
    ['"/srv/data:/a:ro,z"', bind('/srv/data', { ReadOnly: true })],
    ['"/:/a:ro,rslave"', bind('/', { ReadOnly: true, BindOptions: { Propagation: 'rslave' } })],
    ['{type: bind, source: ./data, target: /a}', bind(inFolder('/data'))],
    [
      '{type: bind, source: /srv, target: /a, read_only: true, bind: {propagation: shared}}',
      bind('/srv', { ReadOnly: true, BindOptions: { Propagation: 'shared' } }),
    ],
  ])('as %s is mounted', (volume, mount) => {
    expect(mountsOf(`volumes: [${volume}]`)).toEqual([mount]);
  });

  it('is noted once for all services', () => {
    const text = `services:
  web: {image: b, volumes: ['./data:/a', './x.conf:/b:ro', '/etc/localtime:/c:ro']}
  db: {image: b, volumes: ['/srv/db:/a:Z', './y.conf:/b:ro', '/var/run/docker.sock:/d']}
`;
    expect(load(text).notes.map(({ message }) => message)).toEqual([
      'writable bind mounts of web, db stay on the first host that uses them, until you move them. Files in ./data must be on that host; if you add :ro, small files are copied with the service',
      'only hosts that have ./x.conf, ./y.conf can run web, db',
    ]);
  });

  it('of the system gives no note', () => {
    const volumes = ['/var/run/docker.sock:/a', '/proc:/b:ro', '/etc/localtime:/c:ro', '/:/d:ro'];
    expect(load(withKeys(`volumes: ${JSON.stringify(volumes)}`)).notes).toEqual([]);
  });
});

describe('a folder in memory', () => {
  const memory = (TmpfsOptions?: object) => ({
    Type: 'tmpfs',
    Target: '/a',
    ...(TmpfsOptions && { TmpfsOptions }),
  });

  it.each<[lines: string, mount: object]>([
    ['tmpfs: /a', memory()],
    ['tmpfs: [/a]', memory()],
    ['tmpfs: ["/a:noexec,size=64m"]', memory({ Options: [['noexec'], ['size', '64m']] })],
    ['volumes: [{type: tmpfs, target: /a}]', memory()],
    [
      'volumes: [{type: tmpfs, target: /a, tmpfs: {size: 64m, mode: 01777}}]',
      memory({ SizeBytes: 64 * 2 ** 20, Mode: 0o1777 }),
    ],
  ])('as %s is mounted', (lines, mount) => {
    expect(mountsOf(lines)).toEqual([mount]);
  });

  it.each<[lines: string, wrong: RegExp]>([
    ['tmpfs: a', /web\.tmpfs: expected \/PATH, or \/PATH:size=64m,noexec, found 'a'$/],
    ['tmpfs: ["/a:big"]', /tmpfs\[0\]: 'big' is not an option of a tmpfs$/],
  ])('as %s is refused', (lines, wrong) => {
    expect(mistakes(withKeys(lines))).toEqual([expect.stringMatching(wrong)]);
  });
});

it('whatever stands there, it is mounted or refused in one line', async () => {
  const piece = fc.constantFrom(
    ...[
      '/',
      '.',
      '..',
      '~',
      'data',
      ':',
      ',',
      'ro',
      'z',
      'rslave',
      'nocopy',
      'size=1',
      'noexec',
      '%',
      'ü',
      ' ',
    ],
  );
  const text = fc.oneof(
    fc.array(piece, { maxLength: 12 }).map((parts) => parts.join('')),
    fc.string(),
  );
  const holds = (key: string, written: string): void => {
    const file = `${withKeys(`${key}: [${JSON.stringify(written.replaceAll('$', ''))}]`)}volumes: {data: {}}\n`;
    // `load` also expects that an agent accepts the result.
    const lines = mistakes(file, { env });
    expect(lines.length).toBeLessThanOrEqual(1);
    if (lines.length === 0) expect(load(file, { env }).services).toHaveLength(1);
  };
  await fc.assert(fc.property(fc.constantFrom('volumes', 'tmpfs'), text, holds), { seed: 1, numRuns: 500 });
});

it('names shared folders in a label, and leaves the containers as they are', () => {
  const file = (own: string, type = 'bind'): string =>
    `services: {web: {image: nginx, volumes: [{type: ${type}, source: ${type === 'bind' ? '/srv/nas/a' : 'b'}, target: /a${own}}, "b:/b"]}}
volumes: {b: {driver_opts: {type: none, o: bind, device: /srv/nas/b}, x-shoal: {shared: true}}}`;
  const { services, notes } = load(file(', x-shoal: {shared: true}'));
  expect([services[0]?.Labels?.['shoal.shared-folders'], notes]).toEqual(['["/srv/nas/a","/srv/nas/b"]', []]);
  expect(services[0]?.TaskTemplate).toEqual(load(file('')).services[0]?.TaskTemplate);
  expect(mistakes(file(', x-shoal: {shared: true}', 'volume'))).toEqual([
    expect.stringContaining('only a bind mount'),
  ]);
});

it('lists the system paths that are marked as data, and refuses the mark where it has no meaning', () => {
  const file = (mount: string): string =>
    `services: {app: {image: app, volumes: [{target: /in, x-shoal: {data: true}, ${mount}}]}}`;
  const labelOf = (mount: string) => load(file(mount)).services[0]?.Labels?.['shoal.data-folders'];
  expect(labelOf('type: bind, source: /etc/letsencrypt')).toBe('["/etc/letsencrypt"]');
  expect(labelOf('type: bind, source: /srv/data')).toBeUndefined();
  for (const mount of [
    'type: tmpfs',
    'type: bind, source: /etc/a, read_only: true',
    'type: bind, source: /proc',
  ])
    expect(mistakes(file(mount))).toEqual([expect.stringContaining('remove `data: true`')]);
});
