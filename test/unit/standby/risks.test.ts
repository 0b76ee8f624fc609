/**
 * Operators learn when a failover would not come, would allow two writers, or when a fence would pause their
 * tasks.
 */
import { expect, it } from 'vitest';
import { caseSummary } from '../../../cli/base/words/whatif-words.ts';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import { commandOk, deploy, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { starts } from '../mesh/scenario.ts';
import { ask } from '../whatif/compare.ts';
import { AUTO, database, FENCED, story, writerNames } from './story.ts';

const ENDED = 'automatic failover and fencing are now off for data, logs';

const risksAt = (host: Host) =>
  listRisks(stateOf(host)).filter(({ kind }) => kind === 'unfenced' || kind === 'no-failover');

it('lists `failover: unfenced` as a risk until it is fenced, which restarts nothing', () => {
  const { mesh, primary } = story(3, AUTO);
  expect(risksAt(primary)).toMatchObject([
    { kind: 'unfenced', subjects: ['data', 'logs'], fix: 'failover: fenced' },
  ]);
  const before = starts(mesh);
  deploy(mesh, primary, database(FENCED));
  runFor(mesh, 1_000);
  expect(risksAt(primary)).toEqual([]);
  runFor(mesh, 60_000);
  expect([starts(mesh), writerNames(mesh)]).toEqual([before, [primary.name]]);
});

it.each(['is removed', 'leaves'])('says that failover ends when the third host %s', (how) => {
  const { mesh, primary, other } = story(3, FENCED);
  const { result } =
    how === 'leaves'
      ? commandOk(mesh, other, { command: 'leave', force: false })
      : commandOk(mesh, primary, { command: 'removeHost', host: other.name, force: true });
  expect(JSON.stringify(result)).toContain(ENDED);
  runFor(mesh, 2_000);
  expect(risksAt(primary)).toMatchObject([{ kind: 'no-failover', subjects: ['data', 'logs'] }]);
});

it.each([
  ['three hosts are left', 4, FENCED],
  ['failover is manual', 3, { copies: 1 }],
])('says nothing of it if %s', (_, hosts, given) => {
  const { mesh, primary, other } = story(hosts, given);
  const { result } = commandOk(mesh, primary, { command: 'removeHost', host: other.name, force: true });
  expect(JSON.stringify(result)).not.toContain('failover');
  expect(risksAt(primary)).toEqual([]);
});

it('predicts that the loss of a second host pauses the database', () => {
  const { mesh, primary, standbyHost, other } = story(3, FENCED);
  const change = { lose: [standbyHost.name] };
  expect(ask(primary, change).cases[0]).toMatchObject({ tasks: [], dark: [] });
  cutPower(other);
  runFor(mesh, 30_000);
  const answer = ask(primary, change);
  expect(answer.today).toEqual({ tasks: [], dark: [] });
  expect(caseSummary(answer.cases[0]!, answer)).toBe('1 task would be paused');
  expect(answer.cases[0]?.dark).toMatchObject([{ name: 'db', isBrief: false }]);
  expect(writerNames(mesh)).toEqual([primary.name]);
  cutPower(standbyHost);
  runFor(mesh, 30_000);
  expect(writerNames(mesh)).toEqual([]);
  expect(ask(primary, change).today.tasks).toMatchObject([{ task: 'db.1', outcome: 'paused' }]);
});
