/** Deploys beside replaced and shared folders, and full disks with data (rules D25, D26, R11). */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { BindMountFindings, StaleBindMount } from '../../../../protocol/base/engine.ts';
import { SHARED_FOLDERS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { localTaskVolumeNames } from '../../../../protocol/model/volumes/folders.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { commandOk, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const PATH = '/srv/nas/uploads';

const web = ({ replicas = 1, ReadOnly = false, shared = '' } = {}): ServiceSpec =>
  serviceSpec('web', replicas, {
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1', Mounts: [{ Type: 'bind', Source: PATH, Target: '/data', ReadOnly }] },
    },
    EndpointSpec: {},
    ...(shared && { Labels: { [SHARED_FOLDERS_LABEL]: shared } }),
  });
const SHARED = JSON.stringify([PATH]);

const deploying = (
  mesh: Mesh,
  spec: ServiceSpec,
  found: Partial<BindMountFindings> = {},
): Extract<Command, { command: 'deploy' }> => ({
  ...{ command: 'deploy', stack: null, services: [spec] },
  volumes: {
    found: {},
    silent: [],
    folders: [{ host: hostOf(mesh, 1).id, mounts: [], stale: [], ...found }],
  },
});
const answerTo = (mesh: Mesh, command: ReturnType<typeof deploying>): string =>
  JSON.stringify(executeCommand(copyState(stateOf(hostOf(mesh, 1))), command));
const counts = (mesh: Mesh): number[] => mesh.hosts.map(({ engine }) => running(engine).length);

describe('a deploy beside a folder that has changed', () => {
  it.each<[boolean, StaleBindMount['change'], RegExp]>([
    [true, 'replaced', /BAD_SPEC.*on h1 was replaced.*`shoal volume accept \/srv\/nas\/uploads --host h1`/],
    [true, 'gone', /BAD_SPEC.*is gone/],
    [true, 'bare', /BAD_SPEC.*mount its disk again/],
    [true, 'accepted', /"updated".*get new containers/],
    [false, 'replaced', /"updated".*get new containers/],
    [false, 'bare', /"unchanged".*keep the old files/],
  ])('that is written: %s, and %s', (isWritten, change, answer) => {
    const mesh = readyMesh(1);
    const spec = web({ ReadOnly: !isWritten });
    deploy(mesh, hostOf(mesh, 1), spec);
    runFor(mesh, 5_000);
    const [claim = ''] = stateOf(hostOf(mesh, 1)).local.work.keys();
    const command = deploying(mesh, spec, { stale: [{ claim, path: PATH, isWritten, change }] });
    expect(answerTo(mesh, command)).toMatch(answer);
    expect(answerTo(mesh, { ...command, exact: true })).toContain('"unchanged"');
    const older = deploying(mesh, spec, { stale: [{ claim: `${claim}0`, path: PATH, isWritten, change }] });
    expect(answerTo(mesh, older)).toContain(answer.source.startsWith('BAD') ? 'BAD_SPEC' : '"unchanged"');
  });
});

describe('a shared folder', () => {
  const mounts = [{ path: PATH, point: '/srv/nas', type: 'nfs4', isFile: false }];

  it('is proposed for a file server, and refused with a wrong label', () => {
    const mesh = readyMesh(1);
    expect(answerTo(mesh, deploying(mesh, web(), { mounts }))).toMatch(
      /is on nfs4.*shared: true.*write from two hosts/,
    );
    expect(answerTo(mesh, deploying(mesh, web({ shared: PATH })))).toContain('as a list of paths');
    expect(answerTo(mesh, deploying(mesh, web({ shared: '["/other"]' })))).toContain(
      'not one of its bind-mounted data folders',
    );
  });

  it('spreads and moves its tasks where it is mounted, and keeps its mount point while the server is away', () => {
    const mesh = readyMesh(3);
    for (const { engine } of mesh.hosts) engine.volumes.set(PATH, 1);
    hostOf(mesh, 3).engine.lacks.add(`mount:${PATH}//srv/nas`);
    const spec = web({ replicas: 4, shared: SHARED });
    commandOk(mesh, hostOf(mesh, 1), deploying(mesh, spec, { mounts }));
    runFor(mesh, 20_000);
    expect(counts(mesh).map(Boolean)).toEqual([true, true, false]);
    expect(answerTo(mesh, deploying(mesh, spec))).toContain('"unchanged"');
    cutPower(hostOf(mesh, 1));
    runFor(mesh, 30_000);
    expect(counts(mesh).slice(1)).toEqual([4, 0]);
  });

  it('replaces no container when it is declared', () => {
    const mesh = readyMesh(2);
    deploy(mesh, hostOf(mesh, 1), web());
    runFor(mesh, 5_000);
    const containers = () => mesh.hosts.flatMap(({ engine }) => running(engine).map(({ id }) => id));
    const before = containers();
    commandOk(mesh, hostOf(mesh, 1), deploying(mesh, web({ shared: SHARED }), { mounts }));
    runFor(mesh, 20_000);
    expect([before.length, containers()]).toEqual([1, before]);
  });
});

it('a full disk with data is one problem with its path, and only that of the volumes closes the host', () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 2), web());
  runFor(mesh, 5_000);
  expect(mesh.hosts.map((host) => localTaskVolumeNames(stateOf(host)))).toEqual([[], [PATH]]);
  const space = (usedBytes: number) => ({ usedBytes, freeBytes: 100 - usedBytes });
  const fill = (bytes: number, inodes: number, isOfVolumes = false) => {
    const dataDisks = [{ names: [PATH], isOfVolumes, bytes: space(bytes), inodes: space(inodes) }];
    hostOf(mesh, 2).agent?.loop.post({
      kind: 'load',
      cpuMille: 0,
      memoryMille: 0,
      disks: [space(isOfVolumes ? bytes : 30)],
      dataDisks,
    });
    runFor(mesh, 3_000);
    return listProblems(stateOf(hostOf(mesh, 1)));
  };
  expect(fill(100, 1)).toMatchObject([
    { severity: 'critical', text: `the disk of ${PATH} on h2 is 100 % full`, done: null },
  ]);
  expect(fill(10, 92)).toMatchObject([{ severity: 'warning', cause: expect.stringContaining('inodes') }]);
  expect(fill(99, 1, true)).toMatchObject([{ done: 'the host accepts no new tasks' }]);
  expect(fill(89, 1)).toEqual([]);
});
