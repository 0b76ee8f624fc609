/** Standby copies and failovers in virtual time (rules F1 to F7). No story may lose a write. */

import { afterEach, describe, expect, it } from 'vitest';
import { standbyInfoOf } from '../../../../../protocol/auction/standby/info.ts';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import type { StandbyInput } from '../../../../../protocol/base/contract/standby.ts';
import { STANDBY_LABEL } from '../../../../../protocol/base/formats/labels.ts';
import {
  isSetAsideName,
  readStandbyLabels,
  standbyFault,
  standbyLabels,
} from '../../../../../protocol/base/formats/standby.ts';
import type { Command } from '../../../../../protocol/base/input.ts';
import { dryRunDeploy } from '../../../../../protocol/control/commands/dry-run.ts';
import { volumeHome } from '../../../../../protocol/model/volumes/home.ts';
import { planRecovery } from '../../../../../protocol/views/backups/recovery.ts';
import { serviceTasks } from '../../../../../protocol/views/queries/tasks.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import { noWriteLost } from '../../../../../sim/checks/anytime-no-write-lost.ts';
import { type Watcher, watchWith } from '../../../../../sim/checks/watch.ts';
import { running, takeAway } from '../../../../../sim/engine/engine.ts';
import { hasAll, writesIn } from '../../../../../sim/engine/writes.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  deployConfirmed,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  split,
  stateOf,
} from '../../../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../../../sim/workload/standbys.ts';
import { dataAdviceAt } from '../../advice.ts';
import { finding } from '../../findings.ts';
import { atRest, readyMesh } from '../../scenario.ts';

const MANUAL = { copies: 1, everyMs: 2_000 };
const AUTO = { ...MANUAL, isAuto: true, afterMs: 10_000 };
const db = (given: StandbyInput | null): ServiceSpec => withStandbys('db', ['data', 'logs'], given);

let watcher: Watcher | undefined;
afterEach(() => expect(watcher?.violations ?? []).toEqual([]));

function story(hosts: number, given: StandbyInput) {
  const mesh = readyMesh(hosts);
  watcher = watchWith(mesh, [noWriteLost]);
  deploy(mesh, mesh.hosts[0]!, db(given));
  runUntilTrue(mesh, 20_000, () => standbyHostsIn(mesh).length === given.copies);
  runFor(mesh, 3_000);
  const primary = mesh.hosts.find(({ id }) => id === volumeHome(stateOf(mesh.hosts[0]!), 'data'))!;
  const standbyHosts = standbyHostsIn(mesh);
  const others = mesh.hosts.filter((host) => host !== primary && !standbyHosts.includes(host));
  return { mesh, primary, standbyHost: standbyHosts[0]!, standbyHosts, other: others[0]!, others };
}

const standbyHostsIn = (mesh: Mesh): Host[] => mesh.hosts.filter(({ engine }) => engine.standbys.has('data'));
const runners = (mesh: Mesh): string[] =>
  mesh.hosts.filter(({ engine }) => running(engine).length > 0).map(({ name }) => name);
const runsOn = (mesh: Mesh, host: Host, limitMs = 10_000): number =>
  runUntilTrue(mesh, limitMs, () => running(host.engine).length > 0);
const asideOn = ({ engine }: Host): string[] => [...engine.volumes.keys()].filter(isSetAsideName).sort();
const ps = (host: Host): string | null | undefined => {
  const state = stateOf(host);
  return serviceTasks(state, [...state.services.values()][0]!)[0]?.message;
};
const failOver = ({ name }: Host): Command => ({ command: 'takeOver', volume: 'data', host: name });

function refusalOf(mesh: Mesh, host: Host, what: Command): string | undefined {
  const answer = command(mesh, host, what);
  runFor(mesh, 1_000);
  return answer.result?.ok === false ? answer.result.failure.message : undefined;
}

describe('a standby', () => {
  it('has all volumes of its task and their image, and its syncs write no rows', () => {
    const { mesh, primary, standbyHost, other } = story(3, MANUAL);
    const rows = (): number[] => mesh.hosts.map((host) => stateOf(host).meta.seq);
    const [before, first] = [rows(), standbyHost.engine.standbys.get('data')!.copy.takenAt];
    runFor(mesh, 20_000);
    expect(rows()).toEqual(before);
    expect(standbyHost.engine.standbys.get('logs')!.copy.takenAt).toBeGreaterThan(first + 15_000);
    expect(standbyHost.engine.images).toContain('web:1');
    expect(standbyInfoOf(stateOf(other), 'logs')).toMatchObject({
      ...{ isLate: false, why: null, volumes: ['data', 'logs'] },
      copies: [{ host: standbyHost.name, stage: 'current', takenAt: null }],
    });
    expect(refusalOf(mesh, other, failOver(standbyHost))).toContain(`${primary.name} is alive`);
    deployConfirmed(mesh, other, db(null));
    runUntilTrue(mesh, 10_000, () => standbyHost.engine.standbys.size === 0);
    expect(primary.engine.started).toHaveLength(1);
  });

  it('is late while its standby host is away, moves after a minute, and is deleted once the new one is whole', () => {
    const { mesh, primary, standbyHost, other } = story(3, MANUAL);
    cutPower(standbyHost);
    runFor(mesh, 30_000);
    expect(standbyInfoOf(stateOf(primary), 'data')).toMatchObject({
      isLate: true,
      why: expect.stringContaining('is failed'),
    });
    expect(other.engine.standbys.size).toBe(0);
    runUntilTrue(mesh, 45_000, () => other.engine.standbys.size === 2);
    boot(standbyHost);
    runUntilTrue(mesh, 15_000, () => standbyHost.engine.standbys.size === 0);
    expect(asideOn(standbyHost)).toEqual([]);
  });

  it('becomes a volume before a primary that began empty may overwrite it', () => {
    const { mesh, primary, standbyHost } = story(2, MANUAL);
    takeAway(primary.engine, running(primary.engine)[0]!.name);
    primary.engine.volumes.delete('data');
    runFor(mesh, 20_000);
    expect(ps(standbyHost)).toContain(
      `\`shoal failover db\` fails over to the standby copy on ${standbyHost.name}`,
    );
    const last = standbyHost.engine.standbys.get('data')!.writes;
    // The simulated disk keeps the writes of the missing volume under another name, as an unmounted one does.
    primary.engine.writes.set('unmounted', writesIn(primary.engine, 'data')).delete('data');
    commandOk(mesh, primary, { command: 'volumeGone', volume: 'data' });
    commandOk(mesh, primary, { command: 'endVolume', volume: 'data', host: primary.id });
    runUntilTrue(
      mesh,
      90_000,
      () => asideOn(standbyHost).length > 0 && standbyHost.engine.standbys.has('data'),
    );
    expect(asideOn(standbyHost).map((name) => writesIn(standbyHost.engine, name))).toEqual([last]);
  });
});

describe('a standby whose primary has another folder', () => {
  function withNewFolder(newFolder: 'empty' | 'filled') {
    const { mesh, primary, standbyHost } = story(2, { copies: 1, everyMs: 600_000 });
    const copies = [...standbyHost.engine.standbys.values()].map(({ copy }) =>
      Object.assign(copy, { newFolder }),
    );
    commandOk(mesh, standbyHost, { command: 'standbyHeld', copies });
    runFor(mesh, 5_000);
    return { mesh, primary, standbyHost };
  }

  it('is set aside once that folder has files', () => {
    expect(asideOn(withNewFolder('filled').standbyHost)).toHaveLength(2);
  });

  it('stays while that folder is empty, and is set aside instead of deleted', () => {
    const { mesh, primary, standbyHost } = withNewFolder('empty');
    expect(asideOn(standbyHost)).toEqual([]);
    deployConfirmed(mesh, primary, db(null));
    runUntilTrue(mesh, 10_000, () => asideOn(standbyHost).length === 2);
  });
});

describe('a failover by command', () => {
  it('is named as a fix, starts the task on the copy, and the former primary sets its data aside', () => {
    const { mesh, primary, standbyHost, other } = story(3, MANUAL);
    cutPower(primary);
    const [copy, written] = [
      standbyHost.engine.standbys.get('data')!.writes,
      writesIn(primary.engine, 'data'),
    ];
    runFor(mesh, 30_000);
    expect(dataAdviceAt(other)).toMatch(
      new RegExp(
        `waiting for ${primary.name}, which has its data; .*\`shoal recover db\` .* the last \\d s of writes`,
      ),
    );
    expect(refusalOf(mesh, other, { command: 'forgetVolume', volume: 'data', host: primary.name })).toContain(
      'shoal failover db',
    );
    expect(refusalOf(mesh, other, failOver(other))).toBe(`${other.name} has no standby copy of data`);
    commandOk(mesh, other, failOver(standbyHost));
    // The agent dies between the rename and its answer.
    runUntilTrue(mesh, 5_000, () => standbyHost.engine.volumes.has('data'));
    killAgent(standbyHost);
    startAgent(standbyHost);
    runsOn(mesh, standbyHost, 20_000);
    expect(hasAll(writesIn(standbyHost.engine, 'data'), copy)).toBe(true);
    boot(primary);
    atRest(mesh, 30_000);
    expect(runners(mesh)).toEqual([standbyHost.name]);
    const [aside = ''] = asideOn(primary);
    expect(writesIn(primary.engine, aside)).toEqual(written);
    expect(listVolumes(stateOf(other)).map(({ name, host }) => `${name} ${host}`)).toContain(
      `${aside} ${primary.name}`,
    );
    expect(standbyInfoOf(stateOf(other), 'data')?.copies).toMatchObject([{ stage: 'current' }]);
  });

  it('is not ended by the same command while the standby is being installed', () => {
    const { mesh, primary, standbyHost, other } = story(3, MANUAL);
    cutPower(primary);
    runFor(mesh, 8_000);
    commandOk(mesh, other, failOver(standbyHost));
    const again = { command: 'useVolume', volume: 'data', host: standbyHost.name, isThere: true } as const;
    expect(refusalOf(mesh, other, again)).toContain('data is already');
    runsOn(mesh, standbyHost);
  });

  it('outlasts a later command on the side of the former primary', () => {
    const { mesh, primary, standbyHost, other } = story(3, MANUAL);
    split(mesh, [primary], [standbyHost, other]);
    runFor(mesh, 8_000);
    commandOk(mesh, other, failOver(standbyHost));
    runsOn(mesh, standbyHost);
    commandOk(mesh, primary, {
      command: 'useVolume',
      volume: 'data',
      host: primary.name,
      isThere: true,
      confirm: 'all',
    });
    expect(runners(mesh)).toHaveLength(2);
    heal(mesh);
    atRest(mesh, 40_000);
    expect(runners(mesh)).toEqual([standbyHost.name]);
    expect(asideOn(primary)).toHaveLength(2);
  });

  it('leaves the data of the primary in its place while the standby cannot be installed, and ps names the way back', () => {
    const { mesh, primary, standbyHost, other } = story(3, MANUAL);
    cutPower(primary);
    runFor(mesh, 8_000);
    standbyHost.engine.standbys.clear();
    commandOk(mesh, other, failOver(standbyHost));
    boot(primary);
    runFor(mesh, 15_000);
    expect([runners(mesh), asideOn(primary)]).toEqual([[], []]);
    expect(ps(other)).toContain(
      `the standby copy of data failed: no standby of data; to go back to the previous data, run \`shoal volume use data ${primary.name}\` and`,
    );
    for (const volume of ['data', 'logs'])
      commandOk(mesh, other, {
        command: 'useVolume',
        volume,
        host: primary.name,
        isThere: true,
        confirm: 'all',
      });
    runsOn(mesh, primary);
  });

  it('can go to the second standby if the first one dies before it is installed', () => {
    const { mesh, primary, standbyHosts, other } = story(4, { ...MANUAL, copies: 2 });
    cutPower(primary);
    runFor(mesh, 8_000);
    cutPower(standbyHosts[0]!);
    commandOk(mesh, other, failOver(standbyHosts[0]!));
    runFor(mesh, 10_000);
    expect(planRecovery(stateOf(other), 'db').groups.flat()).toMatchObject([
      { host: standbyHosts[1]!.id },
      {},
    ]);
    commandOk(mesh, other, failOver(standbyHosts[1]!));
    runsOn(mesh, standbyHosts[1]!);
  });
});

describe('failover: unfenced', () => {
  it('fails over once the primary has been failed for `after`, but not for a reboot', () => {
    const { mesh, primary, standbyHost, other } = story(3, AUTO);
    cutPower(primary);
    runFor(mesh, 8_000);
    expect(dataAdviceAt(other)).toContain('has not been down for 10s yet');
    boot(primary);
    runFor(mesh, 20_000);
    expect(runners(mesh)).toEqual([primary.name]);
    cutPower(primary);
    expect(runsOn(mesh, standbyHost, 25_000)).toBeGreaterThan(10_000);
  });

  it('does nothing while the standby host is cut off, or while only the agent of the primary is down', () => {
    const { mesh, primary, standbyHost, other } = story(3, AUTO);
    split(mesh, [standbyHost], [primary, other]);
    runFor(mesh, 30_000);
    expect(dataAdviceAt(standbyHost)).toContain('cannot reach a majority');
    heal(mesh);
    runFor(mesh, 10_000);
    killAgent(primary);
    runFor(mesh, 30_000);
    expect(runners(mesh)).toEqual([primary.name]);
  });

  it('leaves a copy that is older than max_age to the operator, and counts the time in which the standby host was cut off', () => {
    const { mesh, primary, standbyHost, other } = story(3, { ...AUTO, maxAgeMs: 20_000 });
    split(mesh, [standbyHost], [primary, other]);
    runFor(mesh, 30_000);
    cutPower(primary);
    heal(mesh);
    runFor(mesh, 40_000);
    expect(runners(mesh)).toEqual([]);
    expect(dataAdviceAt(other)).toMatch(/older than max_age \(20s\);.* the last [34]\d s of writes/);
  });

  it('fails over to one of two standby hosts, and the other keeps its old copy', () => {
    const { mesh, primary, standbyHosts } = story(4, { ...AUTO, copies: 2 });
    cutPower(primary);
    runFor(mesh, 40_000);
    expect(runners(mesh)).toHaveLength(1);
    expect(standbyHosts.map(({ engine }) => engine.installs.size).sort()).toEqual([0, 2]);
    expect(standbyHosts.flatMap(asideOn)).toHaveLength(2);
  });
});

describe('a deploy', () => {
  const mesh = readyMesh(2, { labels: (index) => ({ disk: index === 1 ? 'ssd' : 'hdd' }) });
  const plan = (spec: ServiceSpec) =>
    dryRunDeploy(stateOf(mesh.hosts[0]!), { command: 'deploy', stack: null, services: [spec] });
  const { TaskTemplate } = db(MANUAL);
  const mounting = (mount: object): Partial<ServiceSpec> => ({
    TaskTemplate: {
      ContainerSpec: { Image: 'db', Mounts: [{ Type: 'volume', Source: 'data', Target: '/d' }, mount] },
    },
  });
  const nfs = { DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=nas', device: ':/x' } } };

  it.each<[Partial<ServiceSpec>, string]>([
    [{ Mode: { Global: {} } }, 'global service'],
    [mounting({ Type: 'bind', Source: '/srv/x', Target: '/x' }), 'bind mount /srv/x'],
    [mounting({ Type: 'volume', Source: 'x', Target: '/x', VolumeOptions: nfs }), 'x has a driver'],
    [{ Labels: { [STANDBY_LABEL]: 'other:copies=1' } }, 'lists other'],
    [{ Labels: { [STANDBY_LABEL]: 'data:copies=4' } }, '1 to 3'],
    [{ Labels: { [STANDBY_LABEL]: 'data:copies=1,every=1h,max_age=5m' } }, 'longer than every'],
    [{ Labels: { [STANDBY_LABEL]: 'data:copies=1,evry=1m' } }, "'evry=1m'"],
  ])('is refused with %j', (change, why) => {
    expect(plan({ ...db(MANUAL), ...change })).toMatchObject({
      kind: 'standby-settings',
      message: expect.stringContaining(why),
    });
  });

  it('tells what the hosts cannot give', () => {
    const Placement = { Constraints: ['node.labels.disk==ssd'] };
    expect(plan({ ...db(AUTO), TaskTemplate: { ...TaskTemplate, Placement } })).toMatchObject([
      {
        findings: [
          finding('weak-standby', /^data, logs: .*h2: .*ssd/),
          finding('weak-standby', 'three hosts'),
          finding('unfenced-failover', '`failover: fenced`'),
        ],
      },
    ]);
  });

  it.each<[StandbyInput, string]>([
    [{ copies: 1, everyMs: 1_500 }, 'every must be whole seconds'],
    [{ copies: 1, everyMs: 0 }, 'every must be 1s or more'],
    [{ copies: 1, afterMs: 9_000 }, 'after must be 10s or more'],
  ])('finds the fault of %j', (given, why) => expect(standbyFault(given)).toContain(why));

  it('reads the label that it writes', () => {
    expect(
      readStandbyLabels(standbyLabels({ a: AUTO, 'b{{.Task.Slot}}': { copies: 2, everyMs: 600_000 } })),
    ).toEqual(
      new Map([
        ['a', { ...AUTO, maxAgeMs: 300_000 }],
        [
          'b{{.Task.Slot}}',
          { copies: 2, everyMs: 600_000, isAuto: false, afterMs: 120_000, maxAgeMs: 1_800_000 },
        ],
      ]),
    );
  });
});
