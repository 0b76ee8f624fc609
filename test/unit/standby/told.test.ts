/**
 * Operators learn the age of a standby from `whatif` and the list of volumes, and a late one is a problem.
 */

import { expect, it } from 'vitest';
import type { StandbyInput } from '../../../protocol/base/contract/standby.ts';
import { standbyLines } from '../../../protocol/base/words/volume-info.ts';
import { simulateScenarios } from '../../../protocol/control/whatif/answer.ts';
import { failoverAdvice, type StandbySyncTimes } from '../../../protocol/model/volumes/standbys.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../sim/machine/host.ts';
import { commandOk, deploy, runFor, runUntilTrue, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { fixesText } from '../mesh/advice.ts';
import { readyMesh } from '../mesh/scenario.ts';

function story(hosts: number, given: Partial<StandbyInput> = {}) {
  const mesh = readyMesh(hosts);
  deploy(mesh, mesh.hosts[0]!, withStandbys('db', ['data'], { copies: 1, everyMs: 2_000, ...given }));
  runFor(mesh, 10_000);
  const primary = mesh.hosts.find(({ engine }) => engine.volumes.has('data'))!;
  return { mesh, primary, standbyHost: mesh.hosts.find(({ engine }) => engine.standbys.has('data'))! };
}

const problems = (host: Host) => listProblems(stateOf(host)).filter(({ kind }) => kind === 'standby-late');
const lines = (host: Host): string[] =>
  standbyLines(volumeInfo(stateOf(host), 'data'), () => 'N').map(({ text }) => text);

function caseOf(host: Host, lose: Host[], times?: StandbySyncTimes) {
  const steps = simulateScenarios(
    stateOf(host),
    [{ lose: lose.map(({ id }) => id), drain: [] }],
    new Map(),
    times,
  );
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value.cases[0];
  }
}

const whyOf = (...question: Parameters<typeof caseOf>) => caseOf(...question)?.tasks[0]?.why;

it.each([true, false])('calls an outage brief only if a failover ends it by itself: %s', (isAuto) => {
  const { primary } = story(3, { isAuto, isFenced: isAuto });
  expect(caseOf(primary, [primary])?.dark).toMatchObject([{ name: 'db', isBrief: isAuto }]);
});

it('names the data on a full disk, and what can be deleted there', () => {
  const { mesh, primary, standbyHost } = story(2, {});
  cutPower(primary);
  runFor(mesh, 30_000);
  commandOk(mesh, standbyHost, { command: 'takeOver', volume: 'data', host: standbyHost.id });
  boot(primary);
  runFor(mesh, 20_000);
  const problemOf = (host: Host) => {
    host.agent?.loop.post({
      kind: 'load',
      cpuMille: 0,
      memoryMille: 0,
      disks: [{ usedBytes: 99, freeBytes: 1 }],
    });
    runFor(mesh, 3_000);
    return listProblems(stateOf(host)).find(({ key }) => key === `disk:${host.id}`);
  };
  expect(problemOf(standbyHost)?.cause).toMatch(/ of data$/);
  const problem = problemOf(primary);
  expect(problem?.cause).toBeNull();
  expect(fixesText(problem)).toMatch(/may have writes.*volume backup data-aside-.*volume rm data-aside-/);
});

it('is a problem while the host of the standby is away', () => {
  const { mesh, primary, standbyHost } = story(2);
  expect([problems(primary), lines(primary)]).toEqual([[], ['standby']]);
  cutPower(standbyHost);
  runUntilTrue(mesh, 30_000, () => problems(primary).length > 0);
  expect(problems(primary)).toMatchObject([
    { text: 'the standby of data is behind', cause: expect.stringContaining(standbyHost.name) },
  ]);
  expect(lines(primary)).toEqual([expect.stringMatching(/^standby, .*late, host failed$/)]);
  boot(standbyHost);
  runUntilTrue(mesh, 30_000, () => problems(primary).length === 0);
});

it('is a risk until the first copy is complete', () => {
  const mesh = readyMesh(2);
  const host = mesh.hosts[0]!;
  const subjects = () => listRisks(stateOf(host)).find(({ kind }) => kind === 'first-sync')?.subjects;
  deploy(mesh, host, withStandbys('db', ['data'], { copies: 1, everyMs: 60_000 }));
  runUntilTrue(mesh, 30_000, () => subjects() !== undefined);
  expect(subjects()).toEqual(['data']);
  runFor(mesh, 30_000);
  expect([subjects(), lines(host)]).toEqual([undefined, ['standby']]);
});

it('is a problem if no host can keep a standby', () => {
  const { mesh, primary } = story(1);
  runFor(mesh, 10_000);
  expect(problems(primary)).toMatchObject([
    { text: 'data has no standby copy', cause: expect.stringContaining('add a host') },
  ]);
  expect(lines(primary)).toEqual(['a standby has no host']);
});

it('is a problem after a minute, not after three intervals, if the first copy cannot come', () => {
  const { mesh, primary } = story(1, { everyMs: 86_400_000 });
  runFor(mesh, 60_000);
  expect(problems(primary)).toMatchObject([{ text: 'data has no standby copy' }]);
});

it('is a problem while its host lacks the image, and no automatic failover happens meanwhile', () => {
  const { mesh, primary, standbyHost } = story(3, { isAuto: true, afterMs: 10_000 });
  standbyHost.engine.images.clear();
  standbyHost.engine.trouble.registryDown = true;
  killAgent(standbyHost);
  startAgent(standbyHost);
  runUntilTrue(mesh, 30_000, () => problems(primary).length > 0);
  const cause = `${standbyHost.name} cannot get the image of db: the registry does not answer`;
  expect(problems(primary)).toMatchObject([
    { text: 'the standby host of data would not be able to start the task after a failover', cause },
  ]);
  expect(lines(primary)).toEqual(['standby, no image']);
  expect(whyOf(primary, [primary])).toContain(`failover would not be possible: ${cause}`);
  cutPower(primary);
  runFor(mesh, 25_000);
  expect(standbyHost.engine.installs.size).toBe(0);
  expect(failoverAdvice(stateOf(standbyHost), 'data')).toContain(`is waiting, since ${cause}`);
  standbyHost.engine.trouble.registryDown = false;
  runUntilTrue(mesh, 70_000, () => standbyHost.engine.installs.size > 0);
});

it('tells how to fail over to a standby, and promises none that is lost too', () => {
  const { primary, standbyHost, mesh } = story(3, { isAuto: true });
  const other = mesh.hosts.find((host) => host !== primary && host !== standbyHost)!;
  const times = new Map([[standbyHost.id, new Map([['data', stateOf(primary).wall - 40_000]])]]);
  const waits = `its data is on ${primary.name}`;
  const copy = `${waits}; its standby on ${standbyHost.name} is`;
  expect(whyOf(primary, [primary], times)).toBe(`${copy} 40 s old, and failover would happen after 2m`);
  expect(whyOf(primary, [primary, other])).toBe(
    `${copy} at most 15 s old, and \`shoal failover db\` would fail over to it`,
  );
  expect(whyOf(primary, [primary, standbyHost], times)).toBe(waits);
  expect(whyOf(primary, [primary], new Map([[standbyHost.id, new Map()]]))).toBe(waits);
});
