/**
 * Heartbeats pass, and links carry nothing (rules V29 to V31). Times are seconds since the simulator's start.
 */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { hostOfDuty } from '../../../../protocol/control/duties/host.ts';
import { DUTIES } from '../../../../protocol/control/duties/index.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { blockedLink } from '../../../../sim/faults/blocked-link.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import { deploy, heal, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { OPERATIONS } from '../../../../sim/workload/index.ts';
import { jobSpec } from '../../../../sim/workload/schedule.ts';
import { hostOf, readyMesh } from '../scenario.ts';
import { jobMesh, ticksOn, until } from '../schedules.ts';

const EVERY_20 = '*/20 * * * * *';
const problemsOf = (host: Host) => listProblems(stateOf(host));

const CASES = [2, 3, 4, 8].flatMap((hosts) =>
  ['h1', 'h2'].flatMap((host) => [0, 1].map((number) => ({ hosts, host, number }))),
);

it.each(CASES)(
  'each tick runs once while $host of $hosts has no link (way $number)',
  ({ hosts, ...fault }) => {
    const mesh = jobMesh(hosts);
    deploy(mesh, hostOf(mesh, 1), jobSpec(EVERY_20, 'job:1'));
    until(mesh, 39.5);
    blockedLink.act(mesh, fault);
    until(mesh, 93);
    heal(mesh);
    until(mesh, 130);
    expect(ticksOn(mesh.hosts)).toEqual([20, 40, 60, 80, 100, 120]);
    expect(mesh.hosts.flatMap(problemsOf)).toEqual([]);
  },
);

it('a job that only the host without links can run goes on', () => {
  const mesh = jobMesh(3);
  const spec = jobSpec(EVERY_20, 'job:1');
  spec.TaskTemplate.Placement = { Constraints: ['node.hostname==h2'] };
  deploy(mesh, hostOf(mesh, 1), spec);
  blockedLink.act(mesh, { host: 'h2' });
  until(mesh, 70);
  expect(ticksOn(mesh.hosts)).toEqual([20, 40, 60]);
});

it.each([
  [0, 'blocks TCP port'],
  [1, 'smaller MTU'],
])('both sides have a lasting problem with the hosts and the cause (way %i)', (number, cause) => {
  const mesh = readyMesh(3);
  blockedLink.act(mesh, { host: 'h2', number });
  runFor(mesh, 50_000);
  for (let second = 0; second < 30; second++) {
    runFor(mesh, 1_000);
    expect(problemsOf(hostOf(mesh, 1))).toMatchObject([
      {
        severity: 'critical',
        text: 'h2 sends heartbeats, but has no working connection to h1, h3',
        cause: expect.stringContaining(cause),
      },
    ]);
    expect(problemsOf(hostOf(mesh, 2))).toMatchObject([{ kind: 'no-link' }, { kind: 'no-link' }]);
  }
});

it('one blocked link is a warning on every host, and each tick runs once', () => {
  const mesh = jobMesh(3);
  deploy(mesh, hostOf(mesh, 1), jobSpec(EVERY_20, 'job:1'));
  blockedLink.act(mesh, { host: 'h1', other: 'h2' });
  until(mesh, 70);
  expect(ticksOn(mesh.hosts)).toEqual([20, 40, 60]);
  for (const host of mesh.hosts)
    expect(problemsOf(host)).toMatchObject(Array(2).fill({ kind: 'no-link', severity: 'warning' }));
});

it.each([1, 2, 3])(
  'each side alerts for itself while h%i has no link, and a new duty goes to the larger side',
  (index) => {
    const mesh = readyMesh(3);
    const apart = hostOf(mesh, index);
    OPERATIONS['notify']!.act(mesh, { host: 'h1', number: 0, ms: 0 });
    runFor(mesh, 5_000);
    blockedLink.act(mesh, { host: apart.name });
    runFor(mesh, 60_000);
    const chosenFor = (type: string) => {
      const duty = DUTIES.find((one) => one.type === type)!;
      const subject = duty.subjects(stateOf(apart))[0] ?? { id: 'new', name: 'new' };
      return mesh.hosts.map((host) => hostOfDuty(stateOf(host), duty, subject));
    };
    for (const type of ['alerts', 'delivery'])
      expect(chosenFor(type).map((id) => id === apart.id)).toEqual(mesh.hosts.map((host) => host === apart));
    const chosen = chosenFor('backup');
    const doers = mesh.hosts.filter(({ id }, at) => chosen[at] === id);
    expect(doers.map((host) => host === apart)).toEqual([false]);
  },
);

it('large packets that the overlay network loses are a problem on every host', () => {
  const mesh = readyMesh(3, { range: parseAddressRange('10.208.0.0/21')! });
  const own = hostOf(mesh, 1);
  const report = (narrow: number[]) => {
    own.agent!.loop.post({ kind: 'network', up: { ...stateOf(own).network.up!, narrow }, failure: null });
    runFor(mesh, 1_000);
    return problemsOf(hostOf(mesh, 2)).map(({ text }) => text);
  };
  expect(report([hostOf(mesh, 3).net.block!])).toEqual([
    'large packets from h1 to the containers of h3 are lost',
  ]);
  expect(report([])).toEqual([]);
});
