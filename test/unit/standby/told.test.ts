/** Operators learn the age of a standby from `whatif` and the list of volumes, and a late one is a trouble. */

import { expect, it } from 'vitest';
import type { GivenStandby } from '../../../protocol/base/contract/standby.ts';
import { standbyLines } from '../../../protocol/base/words/volume-info.ts';
import { whatIf } from '../../../protocol/control/whatif/answer.ts';
import type { StandbyTimes } from '../../../protocol/control/whatif/standbys.ts';
import { takeoverAdvice } from '../../../protocol/model/volumes/standbys.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { listTroubles } from '../../../protocol/views/troubles/index.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../sim/machine/host.ts';
import { deploy, runFor, runUntilTrue, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { readyMesh } from '../mesh/scenario.ts';

function story(hosts: number, given: Partial<GivenStandby> = {}) {
  const mesh = readyMesh(hosts);
  deploy(mesh, mesh.hosts[0]!, withStandbys('db', ['data'], { copies: 1, everyMs: 2_000, ...given }));
  runFor(mesh, 10_000);
  const owner = mesh.hosts.find(({ engine }) => engine.volumes.has('data'))!;
  return { mesh, owner, keeper: mesh.hosts.find(({ engine }) => engine.standbys.has('data'))! };
}

const troubles = (host: Host) => listTroubles(stateOf(host)).filter(({ kind }) => kind === 'standby-late');
const lines = (host: Host): string[] =>
  standbyLines(volumeInfo(stateOf(host), 'data'), () => 'N').map(({ text }) => text);

function whyOf(host: Host, lose: Host[], times?: StandbyTimes): string | null | undefined {
  const steps = whatIf(stateOf(host), [{ lose: lose.map(({ id }) => id), drain: [] }], new Map(), times);
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value.cases[0]?.tasks[0]?.why;
  }
}

it('is a trouble while the host of the standby is away', () => {
  const { mesh, owner, keeper } = story(2);
  expect([troubles(owner), lines(owner)]).toEqual([[], ['standby']]);
  cutPower(keeper);
  runUntilTrue(mesh, 30_000, () => troubles(owner).length > 0);
  expect(troubles(owner)).toMatchObject([
    { text: 'the standby of data is behind', cause: expect.stringContaining(keeper.name) },
  ]);
  expect(lines(owner)).toEqual([expect.stringMatching(/^standby, .*late, host failed$/)]);
  boot(keeper);
  runUntilTrue(mesh, 30_000, () => troubles(owner).length === 0);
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

it('is a trouble if no host can keep a standby', () => {
  const { mesh, owner } = story(1);
  runFor(mesh, 10_000);
  expect(troubles(owner)).toMatchObject([
    { text: 'data has no standby copy', cause: expect.stringContaining('add a host') },
  ]);
  expect(lines(owner)).toEqual(['a standby has no host']);
});

it('is a trouble after a minute, not after three intervals, if the first copy cannot come', () => {
  const { mesh, owner } = story(1, { everyMs: 86_400_000 });
  runFor(mesh, 60_000);
  expect(troubles(owner)).toMatchObject([{ text: 'data has no standby copy' }]);
});

it('is a trouble while its host lacks the image, and does not take over by itself meanwhile', () => {
  const { mesh, owner, keeper } = story(3, { isAuto: true, afterMs: 10_000 });
  keeper.engine.images.clear();
  keeper.engine.trouble.registryDown = true;
  killAgent(keeper);
  startAgent(keeper);
  runUntilTrue(mesh, 30_000, () => troubles(owner).length > 0);
  const cause = `${keeper.name} cannot get the image of db: the registry does not answer`;
  expect(troubles(owner)).toMatchObject([
    { text: 'the standby host of data would not be able to start the task after a failover', cause },
  ]);
  expect(lines(owner)).toEqual(['standby, no image']);
  expect(whyOf(owner, [owner])).toContain(`failover would not be possible: ${cause}`);
  cutPower(owner);
  runFor(mesh, 25_000);
  expect(keeper.engine.installs.size).toBe(0);
  expect(takeoverAdvice(stateOf(keeper), 'data')).toContain(`is waiting, since ${cause}`);
  keeper.engine.trouble.registryDown = false;
  runUntilTrue(mesh, 70_000, () => keeper.engine.installs.size > 0);
});

it('tells how a standby would take over, and promises none that is lost too', () => {
  const { owner, keeper, mesh } = story(3, { isAuto: true });
  const other = mesh.hosts.find((host) => host !== owner && host !== keeper)!;
  const times = new Map([[keeper.id, new Map([['data', stateOf(owner).wall - 40_000]])]]);
  const waits = `its data is on ${owner.name}`;
  const copy = `${waits}; its standby on ${keeper.name} is`;
  expect(whyOf(owner, [owner], times)).toBe(`${copy} 40 s old, and failover would happen after 2m`);
  expect(whyOf(owner, [owner, other])).toBe(
    `${copy} at most 15 s old, and \`shoal failover db\` would fail over to it`,
  );
  expect(whyOf(owner, [owner, keeper], times)).toBe(waits);
  expect(whyOf(owner, [owner], new Map([[keeper.id, new Map()]]))).toBe(waits);
});
