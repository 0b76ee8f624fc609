/** A mesh mixes a release only with the one before it (rule K6). */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { oneOffSpec } from '../../../../agent/features/run/spec.ts';
import {
  admittedUsersCall,
  askAdmittedUsers,
  type SshAccountContext,
} from '../../../../agent/features/users/hosts.ts';
import { OWN_VERSION } from '../../../../cli/base/process/own-version.ts';
import {
  CURRENT_SHOAL_RELEASE,
  oldestCompatibleRelease,
  PREVIOUS_SHOAL_RELEASE,
} from '../../../../protocol/base/formats/releases.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { hostOfDuty } from '../../../../protocol/control/duties/host.ts';
import { alertsDuty } from '../../../../protocol/control/duties/types/alerts.ts';
import {
  meshLevel,
  RELEASE_LEVEL,
  refuseUntilUpgraded,
  SINCE_0_8,
  tooOldHostWarnings,
} from '../../../../protocol/membership/verdict/level.ts';
import { hostBody } from '../../../../protocol/membership/verdict/view.ts';
import { isFailure } from '../../../../protocol/model/services/find.ts';
import { setAccessRuleCommands } from '../../../../protocol/network/domains/access/rules.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { MESH_SUBJECT } from '../../../../protocol/views/problems/targets.ts';
import { listHosts } from '../../../../protocol/views/queries/hosts.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { renew } from '../../../../sim/faults/upgrade.ts';
import { cutPower, killAgent, startAgent, stopAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  createMesh,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { AUTO, FENCED, story, writerNames } from '../../standby/story.ts';
import { app, shop } from '../following.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';
import { addTooOldHost } from '../too-old.ts';

const first = (mesh: Mesh) => stateOf(hostOf(mesh, 1));
const containersOf = (mesh: Mesh) =>
  mesh.hosts.flatMap(({ engine }) => running(engine).map(({ name }) => name));
const SCALE: Command = { command: 'scale', service: 'web', replicas: 4 };

/** Tries a command on a copy of the first host's state. Returns its refusal, or null. */
function refusalOf(mesh: Mesh, command: Command): string | null {
  const result = executeCommand(copyState(first(mesh)), command as never);
  return isFailure(result) ? result.message : null;
}

/** Runs `web` on three hosts, and then starts an agent that is too old on h3. */
function downgraded(): Mesh {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
  atRest(mesh, 15_000);
  const third = hostOf(mesh, 3);
  killAgent(third);
  third.isTooOld = true;
  startAgent(third);
  atRest(mesh, 20_000);
  return mesh;
}

it('the numbers of the releases fit the version of the package', () => {
  expect(OWN_VERSION.version.startsWith(`${CURRENT_SHOAL_RELEASE}.`)).toBe(true);
  expect(oldestCompatibleRelease(OWN_VERSION.version)).toBe(PREVIOUS_SHOAL_RELEASE);
});

describe('a host of the previous release', () => {
  it('holds back only the new features, until its upgrade', () => {
    const mesh = readyMesh(3, { older: ['h2', 'h3'] });
    const refusal = () => refuseUntilUpgraded(first(mesh), SINCE_0_8, 'a new feature')?.message;
    expect(listHosts(first(mesh)).map(({ level }) => level)).toEqual([13, 12, 12]);
    expect(meshLevel(first(mesh))).toBe(12);
    expect(refusal()).toBe('a new feature needs shoal 0.8 on every host: run `shoal host upgrade h2 h3`');
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    atRest(mesh, 15_000);
    expect(listProblems(first(mesh))).toEqual([]);
    for (const host of mesh.hosts.slice(1)) renew(host);
    atRest(mesh, 20_000);
    expect(meshLevel(first(mesh))).toBe(RELEASE_LEVEL);
    expect(refusal()).toBeUndefined();
  });

  it('holds back compression from a file and from a flag, but not from a rollback', () => {
    const mesh = readyMesh(3);
    const web = (options: string) => ({
      ...serviceSpec('web', 1),
      TaskTemplate: { ContainerSpec: { Image: `web:${options.length}` } },
      Labels: { 'shoal.host': 'a.test', 'shoal.proxy-options': options },
    });
    for (const options of ['compress', 'sticky']) {
      deploy(mesh, hostOf(mesh, 1), web(options));
      atRest(mesh, 15_000);
    }
    const route = { name: 'b.test', path: '', port: null, isPlain: false, redirect: null };
    const asking: Command[] = [
      { command: 'deploy', stack: null, services: [web('sticky, compress=a.test')] },
      { command: 'expose', service: 'web', routes: [route], options: ['compress'] },
    ];
    for (const command of asking) expect(refusalOf(mesh, command)).toBeNull();
    const third = hostOf(mesh, 3);
    killAgent(third);
    third.isOlder = true;
    startAgent(third);
    atRest(mesh, 20_000);
    for (const command of asking)
      expect(refusalOf(mesh, command)).toBe(
        'compression needs shoal 0.8 on every host: run `shoal host upgrade h3`',
      );
    expect(refusalOf(mesh, SCALE)).toBeNull();
    expect(refusalOf(mesh, { command: 'rollback', service: 'web' })).toBeNull();
  });

  it('switches no feature of that release off', () => {
    const mesh = readyMesh(2, { older: ['h2'] });
    expect(meshLevel(first(mesh))).toBe(12);
    const Labels = { 'shoal.runs': 'once', 'shoal.unhealthy': 'keep', 'shoal.reads-folders': '["/srv/a"]' };
    const services = [{ ...serviceSpec('shop_web', 1), Labels }];
    const commands: Command[] = [
      {
        command: 'deploy',
        stack: 'shop',
        services,
        named: ['shop_web'],
        alsoInFile: [],
        renewAnonymous: true,
      },
      { command: 'grant', stack: 'shop', grants: [{ kind: 'domain', name: 'a.test' }] },
      { command: 'shutDown', isPowerOff: false },
    ];
    for (const command of commands) expect(refusalOf(mesh, command)).toBeNull();
    const rule = { name: 'office', allow: ['192.0.2.0/24'], domains: ['a.test'] };
    expect(setAccessRuleCommands(first(mesh), rule, undefined)).toHaveProperty('commands');
  });

  it('or of a later one does not raise the level above that of this host', () => {
    const mesh = readyMesh(2);
    Object.assign(hostBody(first(mesh), hostOf(mesh, 2).id)!, { level: RELEASE_LEVEL + 1 });
    expect(meshLevel(first(mesh))).toBe(RELEASE_LEVEL);
  });
});

describe('a member that is too old', () => {
  it('is a critical problem that ends with its upgrade, and no container is replaced', () => {
    const mesh = downgraded();
    const before = containersOf(mesh);
    expect(before).toHaveLength(3);
    expect(listProblems(first(mesh))).toMatchObject([
      {
        kind: 'host-too-old',
        severity: 'critical',
        text: 'h3 runs a version before 0.7, which is too old for this mesh',
        command: 'shoal host upgrade h3',
      },
    ]);
    renew(hostOf(mesh, 3));
    atRest(mesh, 20_000);
    expect(listProblems(first(mesh))).toEqual([]);
    expect(refusalOf(mesh, SCALE)).toBeNull();
    expect(containersOf(mesh)).toEqual(before);
    expect(mesh.hosts.flatMap(({ engine }) => engine.started)).toHaveLength(3);
  });

  it('is one below the previous release', () => {
    const mesh = readyMesh(2);
    Object.assign(hostBody(first(mesh), hostOf(mesh, 2).id)!, { level: 11 });
    expect(listProblems(first(mesh))).toMatchObject([{ kind: 'host-too-old' }]);
  });

  it('stops each change to services', () => {
    const mesh = downgraded();
    const file = { kind: 'secret', name: 'key', bytes: Uint8Array.of(1), isFolder: false } as const;
    const changes: Command[] = [
      { command: 'deploy', stack: null, services: [serviceSpec('other', 1)] },
      SCALE,
      { command: 'rollback', service: 'web' },
      { command: 'stop', names: ['web'] },
      { command: 'start', names: ['web'] },
      { command: 'removeServices', services: ['web'] },
      { command: 'removeStack', stack: 'shop' },
      { command: 'expose', service: 'web', access: 'public', routes: [] },
      { command: 'setFile', file, stack: null },
    ];
    for (const change of changes)
      expect(refusalOf(mesh, change)).toBe(
        'services cannot be changed while h3 runs a version before 0.7: run `shoal host upgrade h3`',
      );
  });

  it('lets an operator renew a login, which a drain may need for its pulls', () => {
    const bytes = new TextEncoder().encode('{"username":"ci","password":"new"}');
    const file = { kind: 'login', name: 'registry.test', bytes, isFolder: false } as const;
    expect(refusalOf(downgraded(), { command: 'setFile', file, stack: null })).toBeNull();
  });

  it('is not waited for by the commands for users, if it admits none', async () => {
    const mesh = downgraded();
    const loop = { read: <T>(reader: (state: State) => T) => reader(first(mesh)) };
    const ask = vi.spyOn(admittedUsersCall, 'ask').mockResolvedValue([]);
    onTestFinished(() => ask.mockRestore());
    await askAdmittedUsers({ loop } as unknown as SshAccountContext);
    expect(ask.mock.calls[0]?.[1].toSorted()).toEqual([hostOf(mesh, 1).id, hostOf(mesh, 2).id].sort());
    hostBody(first(mesh), hostOf(mesh, 3).id)!.level = 9;
    await askAdmittedUsers({ loop } as unknown as SshAccountContext);
    expect(ask.mock.calls[1]?.[1]).toHaveLength(3);
  });

  it('lets a command of `shoal run` remove its service', () => {
    const mesh = readyMesh(1);
    const spec = oneOffSpec(serviceSpec('web', 1), { command: ['migrate'], env: [] }, '1');
    deploy(mesh, hostOf(mesh, 1), spec);
    addTooOldHost(mesh);
    expect(refusalOf(mesh, { command: 'removeServices', services: [spec.Name] })).toBeNull();
  });

  it('can be drained, and counts after its failure until it is removed', () => {
    const mesh = downgraded();
    const third = hostOf(mesh, 3);
    commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: 'h3', availability: 'drain' });
    atRest(mesh, 30_000);
    expect(running(third.engine)).toEqual([]);
    expect(containersOf(mesh)).toHaveLength(3);
    cutPower(third);
    runFor(mesh, 20_000);
    expect(refusalOf(mesh, SCALE)).toContain('start or remove h3 (failed), then run');
    const problem = listProblems(first(mesh)).find(({ kind }) => kind === 'host-too-old');
    expect(problem?.fixes?.[0]?.does).toContain('`shoal host rm h3`');
    commandOk(mesh, hostOf(mesh, 1), { command: 'removeHost', host: 'h3' });
    expect(refusalOf(mesh, SCALE)).toBeNull();
  });

  it('is named when another host is removed, since it may go on trusting that one', () => {
    const mesh = downgraded();
    const { result } = commandOk(mesh, hostOf(mesh, 1), { command: 'removeHost', host: 'h2', force: true });
    expect(JSON.stringify(result)).toMatch(/h3 runs a version before 0\.7, and may ignore .*revocations/);
  });

  it('is told to the targets by a host for which it is too old', () => {
    const mesh = readyMesh(4, { older: ['h1', 'h3', 'h4'] });
    const value = { kind: 'webhook', url: 'https://ops.test/hook' };
    commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'target', name: 'ops', value });
    const teller = () => hostOfDuty(stateOf(hostOf(mesh, 2)), alertsDuty, MESH_SUBJECT);
    expect(teller()).toBe(hostOf(mesh, 1).id);
    const old = addTooOldHost(mesh);
    expect(teller()).toBe(hostOf(mesh, 1).id);
    for (const host of mesh.hosts.slice(0, 4)) hostBody(stateOf(host), old.id)!.level = 11;
    expect(teller()).toBe(hostOf(mesh, 2).id);
    const { received } = mesh.world.outside;
    runUntilTrue(mesh, 120_000, () => received.length > 0);
    expect(JSON.stringify(received[0]?.message)).toContain('shoal host upgrade h5');
  });

  it('suspends automatic updates', () => {
    const { mesh, registry, runs, settled } = shop([app()]);
    const old = addTooOldHost(mesh);
    registry.has = '2';
    runFor(mesh, 120_000);
    expect(runs('app')).toBe('11');
    renew(old);
    settled('22');
  });

  it('suspends automatic failover', () => {
    const { mesh, primary, standbyHost } = story(3, AUTO);
    const old = addTooOldHost(mesh);
    cutPower(primary);
    runFor(mesh, 90_000);
    expect(writerNames(mesh)).toEqual([]);
    renew(old);
    runUntilTrue(mesh, 60_000, () => writerNames(mesh).includes(standbyHost.name));
  });

  it('freezes no primary that is cut off, and leaves it the only writer', () => {
    const { mesh, primary, standbyHost, other } = story(3, FENCED);
    const old = addTooOldHost(mesh);
    split(mesh, [primary], [standbyHost, other, old]);
    runFor(mesh, 90_000);
    expect(writerNames(mesh)).toEqual([primary.name]);
  });

  it('is named in a short line in a large mesh', () => {
    const mesh = createMesh({ hosts: 10 });
    runFor(mesh, 5_000);
    for (const { id } of mesh.hosts.slice(1)) Object.assign(hostBody(first(mesh), id)!, { level: undefined });
    expect(tooOldHostWarnings(first(mesh))).toEqual([
      expect.stringMatching(/h8 and 1 more run a version .*: run `shoal host upgrade --all`$/),
    ]);
  });
});

it('a mesh whose agents are all stopped skips releases, and keeps its containers', () => {
  const mesh = readyMesh(3, { tooOld: ['h1', 'h2', 'h3'] });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
  atRest(mesh, 15_000);
  const before = containersOf(mesh);
  for (const host of mesh.hosts) stopAgent(host);
  runFor(mesh, 10_000);
  for (const host of mesh.hosts) {
    host.isTooOld = false;
    startAgent(host);
    runFor(mesh, 60_000);
  }
  expect(listProblems(first(mesh))).toEqual([]);
  expect(containersOf(mesh)).toEqual(before);
});
