/** `shoal recover` shows one plan, asks once, and ends as its stack does. */
import { PassThrough } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import type { FailoverProgress } from '../../../protocol/base/contract/failovers.ts';
import type { RecoveryPlan } from '../../../protocol/base/contract/recovery.ts';
import { freshness, startFakeAgent, WRITTEN } from '../../cli/fake-agent.ts';
import { shoal } from '../../cli/run.ts';

const DB = {
  name: 'shop_db',
  source: 'standby',
  host: 'h2',
  until: 5,
  loses: 'all writes since noon',
} as const;
const FIX = { command: 'shoal volume forget shop_files --host h1', does: 'lets it start empty', loses: null };
const RUNS: FailoverProgress = { waitsFor: null, hasFailed: false, notes: [] };

async function recover(flags: string[], plan: Partial<RecoveryPlan>, progress = RUNS, typed?: string) {
  const data: RecoveryPlan = { volumes: [DB], waiting: [], images: [], notes: [], ...plan };
  let recoveries = 0;
  const agent = await startFakeAgent({
    'GET /stacks/:stack/recover': () => data,
    'GET /failovers/:stack': () => progress,
    'POST /stacks/:stack/recover': (_, response) => {
      recoveries++;
      response.end(`${JSON.stringify({ result: { data, freshness: freshness() } })}\n`);
      return WRITTEN;
    },
  });
  onTestFinished(agent.close);
  const stdin = Object.assign(new PassThrough().end(typed), { isTTY: true });
  const terminal = typed !== undefined && { isTerminal: true, stdin };
  const ran = await shoal(['recover', 'shop', ...flags], { socket: agent.socket, ...terminal });
  return { ...ran, recoveries };
}

it('prints the plan, asks once, and ends with 0 when the stack runs', async () => {
  const { code, out, err, recoveries } = await recover([], {}, RUNS, 'y\n');
  expect([code, recoveries, err.match(/\[y\/N\]/g)?.length]).toEqual([0, 1, 1]);
  expect(out).toMatch(/shop_db +the standby copy +h2 +all writes since noon\n.*shop is running/);
});

it('changes nothing after a no, without a terminal, or in a dry run', async () => {
  expect(await recover([], {}, RUNS, '\n')).toMatchObject({ code: 1, recoveries: 0 });
  expect(await recover([], {})).toMatchObject({
    code: 1,
    recoveries: 0,
    err: expect.stringContaining('add --yes'),
  });
  expect(await recover(['--dry-run'], {})).toMatchObject({ code: 0, recoveries: 0 });
});

it('asks nothing when it is repeated, and only waits for the stack', async () => {
  expect(await recover([], { volumes: [] })).toMatchObject({ code: 0, recoveries: 0 });
});

it('has a missing image loaded without a question, also if no volume is lost any more', async () => {
  const ran = await recover([], { volumes: [], images: ['shop-web:1'] });
  expect(ran).toMatchObject({ code: 0, recoveries: 1, err: expect.stringContaining('shop-web:1') });
});

it('recovers the rest if a volume has no copy, and ends with 1 and the fix', async () => {
  const waiting = [{ name: 'shop_files', why: 'it has no copy', fixes: [FIX] }];
  const { code, err, recoveries } = await recover(['--yes'], { waiting }, { ...RUNS, waitsFor: 'ever' });
  expect([code, recoveries]).toEqual([1, 1]);
  expect(err).toMatch(/shop_files keeps waiting: it has no copy\n +fix: +shoal volume forget shop_files/);
});

it('says why a volume keeps waiting before it asks', async () => {
  const waiting = [{ name: 'shop_files', why: 'cannot read the backups', fixes: [FIX] }];
  const { err } = await recover([], { waiting }, RUNS, 'n\n');
  expect(err).toMatch(/shop_files keeps waiting: cannot read the backups.*\[y\/N\]/s);
});

it('does not wait for a task that has no host', async () => {
  const stuck = { waitsFor: 'shop_web.1 is pending', hasFailed: true, notes: [] };
  const { code, out } = await recover(['--yes', '--json'], {}, stuck);
  expect([code, JSON.parse(out)]).toMatchObject([1, { converged: false, data: { volumes: [DB] } }]);
});
