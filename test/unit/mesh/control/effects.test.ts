/** A deploy refuses or tells when files or options of the compose file would not reach its tasks. */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import {
  type ComparedLocalFile,
  checkLocalFiles,
} from '../../../../protocol/control/commands/deploy/local-files.ts';
import { droppedOptionNotes } from '../../../../protocol/control/notes/dropped-options.ts';
import { hostBody, hostName } from '../../../../protocol/membership/verdict/view.ts';
import { deploy, type Mesh, stateOf } from '../../../../sim/mesh/mesh.ts';
import { load } from '../../compose/load-text.ts';
import { fileNote } from '../findings.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const PATH = '/srv/shop/init';
const specOf = (more: object): ServiceSpec =>
  load(JSON.stringify({ services: { db: { image: 'x', ...more } } })).services[0]!;
const nameOf = (mesh: Mesh, index: number): string =>
  hostName(stateOf(hostOf(mesh, 1)), stateOf(hostOf(mesh, index)).self);

describe('a folder with files on the machine of the command line', () => {
  const mounted = (more: object = {}, mode = ''): ServiceSpec =>
    specOf({ volumes: [`${PATH}:/init${mode}`], ...more });

  /** Returns the notes, or the refusal as text. `filled` and `empty`: the numbers of hosts. */
  function check(
    mesh: Mesh,
    spec: ServiceSpec | ServiceSpec[],
    filled: number[],
    empty: number[] = [],
    more: Partial<ComparedLocalFile> = {},
  ) {
    const ids = (some: number[]) => some.map((index) => stateOf(hostOf(mesh, index)).self);
    const volumes = {
      found: { [PATH]: ids([...filled, ...empty]) },
      empty: { [PATH]: ids(empty) },
      silent: [],
    };
    const about = {
      path: PATH,
      written: './init',
      isFile: false,
      isOfProject: true,
      inode: '',
      isHere: false,
    };
    const file = { ...about, filled: ids(filled), empty: ids(empty), silent: [], ...more };
    const command = { command: 'deploy' as const, stack: 'st', services: [spec].flat(), volumes };
    const result = checkLocalFiles(stateOf(hostOf(mesh, 1)), command, [file]);
    return 'code' in result ? result.message : result;
  }

  const mesh = readyMesh(2);
  const [first, second] = [nameOf(mesh, 1), nameOf(mesh, 2)];
  const emptyOn = (host: string) =>
    expect.stringContaining(`st_db would get an empty folder in place of ./init on ${host}`);

  it('is refused if the host lacks it, or has it empty', () => {
    expect(check(mesh, mounted(), [])).toEqual(emptyOn(first));
    expect(check(mesh, mounted(), [], [2])).toEqual(emptyOn(second));
    expect(check(mesh, mounted({}, ':ro'), [1], [2])).toEqual(emptyOn(second));
    expect(stateOf(hostOf(mesh, 1)).services.size).toBe(0);
  });

  it('is refused if a task must run on another host, now or later', () => {
    const on = (host: string) =>
      mounted({ deploy: { placement: { constraints: [`node.hostname==${host}`] } } });
    expect(check(mesh, on(second), [1], [], { isHere: true })).toEqual(emptyOn(second));
    expect(check(mesh, on('later'), [1], [], { isHere: true })).toEqual(emptyOn('whichever host'));
    const everywhere = mounted({ deploy: { mode: 'global' } });
    expect(check(mesh, everywhere, [1], [], { isHere: true })).toEqual(emptyOn(second));
    expect(check(mesh, everywhere, [1], [], { isOfProject: false })).toEqual([]);
  });

  it("is accepted if the host has files, with a note unless they are the client's own", () => {
    expect(check(mesh, mounted(), [1], [], { isHere: true })).toEqual([]);
    expect(check(mesh, mounted(), [2])).toEqual([
      `st_db uses ${PATH} on ${second}: changes to ./init on this machine do not reach it`,
    ]);
  });

  it('is compared for a release that waits for its dependencies', () => {
    const used = readyMesh(1);
    const stack = (image: string, volumes: string[]) =>
      load(JSON.stringify({ services: { db: { image, volumes, depends_on: ['log'] }, log: { image } } }))
        .services;
    deploy(used, hostOf(used, 1), ...stack('x', []));
    atRest(used, 20_000);
    const next = stack('y', [`${PATH}:/init`]);
    expect(check(used, next, [])).toEqual(emptyOn(nameOf(used, 1)));
    expect(check(used, next, [1], [], { isHere: true })).toEqual([]);
  });

  it('is compared again at a later deploy, which a silent host does not hinder', () => {
    const used = readyMesh(1);
    deploy(used, hostOf(used, 1), mounted());
    atRest(used, 10_000);
    expect(check(used, mounted(), [], [1])).toEqual(emptyOn(nameOf(used, 1)));
    expect(check(used, mounted(), [1], [], { isHere: true })).toEqual([]);
    const silent = [stateOf(hostOf(used, 1)).self];
    expect(check(used, mounted(), [], [], { silent })).toEqual([expect.stringContaining('do not reach it')]);
  });
});

describe('options that an engine leaves out', () => {
  const mesh = readyMesh(2);
  const state = stateOf(hostOf(mesh, 1));
  const notes = (more: object): string => droppedOptionNotes(state, specOf(more)).join('\n');

  it('names the hosts whose Docker ignores start_interval', () => {
    const healthcheck = { test: 'true', start_period: '1m', start_interval: '1s' };
    expect(notes({ healthcheck })).toBe('');
    hostBody(state, state.self)!.engineVersion = '20.10.24+dfsg1';
    expect(notes({ healthcheck })).toMatch(
      new RegExp(`start_interval.*Docker 25.*${nameOf(mesh, 1)} \\(20.10.24.dfsg1\\):`),
    );
    const placement = { constraints: [`node.hostname==${nameOf(mesh, 2)}`] };
    expect(notes({ healthcheck, deploy: { placement } })).toBe('');
  });

  it.each([
    [{ healthcheck: { test: 'true', start_interval: '1s' } }, /start_interval.*start_period/],
    [{ mem_swappiness: 0 }, /mem_swappiness.*cgroup v2/],
    [{ oom_kill_disable: true }, /oom_kill_disable.*cgroup v2/],
    [{ blkio_config: { weight: 300 } }, /blkio_config/],
    [{ shm_size: '1g', ipc: 'host' }, /shm_size.*ipc/],
    [{ mem_limit: '64m', mem_reservation: '1g' }, /reservation.*limit/],
  ])('%j gets a note', (more, text) => expect(notes(more)).toMatch(text));

  it('has no note for options that take effect', () => {
    expect(notes({ shm_size: '1g', ipc: 'shareable', mem_reservation: '1g' })).toBe('');
  });

  it('tells of a tmpfs that a volume hides', () => {
    const { notes: told } = load('services: {db: {image: x, tmpfs: /data, volumes: [/data]}}');
    expect(told).toContainEqual(fileNote('no-effect', '/data .*volumes'));
  });
});
