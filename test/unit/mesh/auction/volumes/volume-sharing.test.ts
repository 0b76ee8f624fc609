/** A named volume is one volume for all replicas, unless they have their own or are kept apart (rule D9). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import {
  EXTERNAL_VOLUMES_LABEL,
  ONE_OFF_LABEL,
  SAME_HOST_LABEL,
} from '../../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../../protocol/base/input.ts';
import { volumeHome } from '../../../../../protocol/model/volumes/home.ts';
import { volumesToFind } from '../../../../../protocol/model/volumes/search.ts';
import { listRisks } from '../../../../../protocol/views/risks/index.ts';
import { cutPower } from '../../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../../scenario.ts';

const DATA = { Type: 'volume', Source: 'data', Target: '/data' };
const DATABASE = { ...DATA, Target: '/var/lib/postgresql/data' };
const MORE = { ...DATA, Source: 'more', Target: '/more' };
const SAME_HOST = { VolumeOptions: { Labels: { [SAME_HOST_LABEL]: 'true' } } };

interface Options {
  name?: string;
  Mounts?: object[];
  perHost?: number;
  Labels?: Record<string, string>;
}

const using = (
  replicas: number,
  { name = 'db', Mounts = [DATA], perHost, Labels }: Options = {},
): ServiceSpec =>
  serviceSpec(name, replicas, {
    ...(Labels && { Labels }),
    TaskTemplate: {
      ContainerSpec: { Image: 'db:1', Mounts },
      ...(perHost && { Placement: { MaxReplicas: perHost } }),
    },
  });

const deploying = (spec: ServiceSpec) => ({ command: 'deploy' as const, stack: null, services: [spec] });
const scaling = (replicas: number): Command => ({ command: 'scale', service: 'db', replicas });
const RESTART: Command = { command: 'update', service: 'db', change: { force: true } };
const DOWN: Command = { command: 'removeServices', services: ['db'] };

function outcomeOf(mesh: Mesh, ...commands: Command[]): Mesh {
  for (const one of commands) {
    commandOk(mesh, hostOf(mesh, 1), one);
    atRest(mesh, 120_000);
  }
  return mesh;
}

function refusalOf(mesh: Mesh, what: Command): string {
  const answer = command(mesh, hostOf(mesh, 1), what);
  runFor(mesh, 1_000);
  return answer.result?.ok === false ? JSON.stringify(answer.result) : 'accepted';
}

/** `HOST VOLUME` of all volumes that exist. */
const volumes = (mesh: Mesh): string[] =>
  mesh.hosts.flatMap(({ name, engine }) => [...engine.volumes.keys()].map((one) => `${name} ${one}`)).sort();

/** Volumes of the running tasks of `db`. */
const mounted = (mesh: Mesh): string[] =>
  mesh.hosts
    .flatMap(({ engine }) => [...engine.containers.values()])
    .filter(({ seen }) => seen.state === 'running' && seen.name.startsWith('db'))
    .flatMap(({ plan }) => (plan.volumes ?? []).map(({ name }) => name))
    .sort();

const isRisk = (mesh: Mesh): boolean =>
  listRisks(stateOf(hostOf(mesh, 1))).some(({ kind }) => kind === 'split-volume');

const ONE = ['data', 'data', 'data'];
const OWN = ['data', 'data.2', 'data.3'];

/** Three replicas that have their own volumes, and whose specification no longer says why. */
const withOwnVolumes = (Mounts = [DATA]): Mesh =>
  outcomeOf(readyMesh(3), deploying(using(3, { Mounts, perHost: 1 })), deploying(using(3, { Mounts })));

describe('replicas share a named volume', () => {
  it('after a scale, which replaces no container', () => {
    const mesh = outcomeOf(readyMesh(3), deploying(using(1)));
    const before = idsOf(mesh);
    outcomeOf(mesh, scaling(3));
    expect(mounted(mesh)).toEqual(ONE);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(before));
    expect(isRisk(mesh)).toBe(false);
  });

  it('if it was recorded as not shared for a single replica', () => {
    const mesh = readyMesh(3);
    const unshared: Command = {
      command: 'useVolume',
      volume: 'data',
      host: 'h2',
      isThere: true,
      isShared: false,
    };
    hostOf(mesh, 2).engine.volumes.set('data', 1);
    outcomeOf(mesh, unshared, deploying(using(1)), scaling(3));
    expect(mounted(mesh)).toEqual(ONE);
    // The restore of such a record does not part them.
    expect(mounted(outcomeOf(mesh, unshared, RESTART))).toEqual(ONE);
  });

  it('if the limit for one host allows all of them, and more of them are then refused', () => {
    const mesh = outcomeOf(readyMesh(3), deploying(using(3, { perHost: 3 })));
    expect(mounted(mesh)).toEqual(ONE);
    expect(refusalOf(mesh, scaling(4))).toMatch(/share data, .*max_replicas_per_node.*Task\.Slot/);
  });

  it('if they ask for it later, and their former volumes keep their files', () => {
    const mesh = withOwnVolumes();
    const before = volumes(mesh);
    outcomeOf(mesh, deploying(using(3, { Mounts: [{ ...DATA, ...SAME_HOST }] })));
    expect(mounted(mesh)).toEqual(ONE);
    expect(volumes(mesh)).toEqual(before);
    expect(isRisk(mesh)).toBe(false);
  });
});

describe('each replica has its own volume', () => {
  it('with {{.Task.Slot}} in its name', () => {
    const Mounts = [{ ...DATABASE, Source: 'data{{.Task.Slot}}' }];
    const mesh = outcomeOf(readyMesh(3), deploying(using(3, { Mounts })));
    expect(mounted(mesh)).toEqual(['data1', 'data2', 'data3']);
    expect(isRisk(mesh)).toBe(false);
  });

  it.each([DATA, DATABASE])(
    'if a limit keeps them apart, also after a scale from one, at $Target',
    (mount) => {
      const mesh = outcomeOf(readyMesh(3), deploying(using(1, { Mounts: [mount], perHost: 1 })), scaling(3));
      expect(mounted(mesh)).toEqual(OWN);
      expect(isRisk(mesh)).toBe(false);
    },
  );

  it.each<[string, Command[]]>([
    ['a restart', [RESTART]],
    ['a scale down and up', [scaling(1), scaling(3)]],
    ['a removal', [DOWN, deploying(using(1)), scaling(3)]],
    ['a second service', [deploying(using(1, { name: 'copier' })), RESTART]],
    ['a one-off command', [deploying(using(1, { name: 'run', Labels: { [ONE_OFF_LABEL]: 'x' } })), RESTART]],
  ])('if it had one before %s, which is a risk', (_, commands) => {
    const mesh = withOwnVolumes();
    const before = volumes(mesh);
    outcomeOf(mesh, ...commands);
    expect(mounted(mesh)).toEqual(OWN);
    expect(volumes(mesh)).toEqual(before);
    expect(isRisk(mesh)).toBe(true);
  });

  it('also for a volume that it gets later', () => {
    const mesh = outcomeOf(withOwnVolumes(), deploying(using(3, { Mounts: [DATA, MORE] })));
    expect(mounted(mesh)).toEqual([...OWN, 'more', 'more.2', 'more.3']);
  });

  it('also for a volume that takes the place of theirs', () => {
    const mesh = outcomeOf(withOwnVolumes(), { ...deploying(using(3, { Mounts: [MORE] })), confirm: 'all' });
    expect(mounted(mesh)).toEqual(['more', 'more.2', 'more.3']);
  });

  it('which is no risk for a database', () => {
    const mesh = outcomeOf(withOwnVolumes([DATABASE]), scaling(4));
    expect(mounted(mesh)).toEqual([...OWN, 'data.4']);
    expect(isRisk(mesh)).toBe(false);
  });

  it('after the only further volume was given up', () => {
    const mesh = outcomeOf(readyMesh(3), deploying(using(2, { perHost: 1 })), deploying(using(2)));
    const lost = mesh.hosts.find(({ id }) => id === volumeHome(stateOf(hostOf(mesh, 1)), 'data.2'))!;
    const other = mesh.hosts.find((host) => host !== lost)!;
    cutPower(lost);
    runFor(mesh, 60_000);
    commandOk(mesh, other, { command: 'forgetVolume', volume: 'data.2', host: lost.name });
    atRest(mesh, 120_000);
    expect(mounted(mesh)).toEqual(['data', 'data.2']);
  });

  it('if a new mesh finds these volumes on the disks', () => {
    const mesh = readyMesh(3);
    const found = Object.fromEntries(OWN.map((name, at) => [name, [hostOf(mesh, at + 1).id]]));
    for (const [at, name] of OWN.entries()) hostOf(mesh, at + 1).engine.volumes.set(name, 1);
    expect(volumesToFind(stateOf(hostOf(mesh, 1)), deploying(using(3)))).toEqual(OWN);
    outcomeOf(mesh, { ...deploying(using(3)), volumes: { found, silent: [] } });
    expect(mounted(mesh)).toEqual(OWN);
  });

  it('if a restore brings several replicas of a database', () => {
    const mesh = outcomeOf(readyMesh(3), { ...deploying(using(3, { Mounts: [DATABASE] })), exact: true });
    expect(mounted(mesh)).toEqual(OWN);
  });
});

describe('a change is refused', () => {
  const NAMES_TEMPLATE = /all write the database in data.*Task\.Slot/;

  it('if several replicas of a database would write one volume', () => {
    const mesh = readyMesh(3);
    expect(refusalOf(mesh, deploying(using(3, { Mounts: [DATABASE] })))).toMatch(NAMES_TEMPLATE);
    deploy(mesh, hostOf(mesh, 1), using(1, { Mounts: [DATABASE] }));
    atRest(mesh, 20_000);
    expect(refusalOf(mesh, scaling(2))).toMatch(NAMES_TEMPLATE);
  });

  it.each([{ ReadOnly: true }, SAME_HOST])('but not if its mount has %j', (more) => {
    const spec = using(3, { Mounts: [{ ...DATABASE, ...more }] });
    expect(mounted(outcomeOf(readyMesh(3), deploying(spec)))).toEqual(ONE);
  });

  it('if a limit keeps replicas apart whose volume is external', () => {
    const spec = using(3, { perHost: 1, Labels: { [EXTERNAL_VOLUMES_LABEL]: 'data' } });
    expect(refusalOf(readyMesh(3), deploying(spec))).toMatch(/max_replicas_per_node/);
  });

  it('if replicas with data on several hosts would share a new volume', () => {
    const own = { ...DATA, Source: 'data{{.Task.Slot}}' };
    const mesh = outcomeOf(readyMesh(3), deploying(using(3, { Mounts: [own] })));
    expect(refusalOf(mesh, deploying(using(3, { Mounts: [own, MORE] })))).toMatch(
      /cannot share more, .*Task\.Slot/,
    );
  });
});
