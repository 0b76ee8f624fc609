/** Any host lists and cancels the operations that have begun on another one. */

import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { listOperationsCall } from '../../../agent/between/operations/mesh.ts';
import { withoutOtherStacks } from '../../../agent/serve/requests/other-stacks.ts';
import type { OperationInfo } from '../../../protocol/base/contract/operations.ts';
import type { User } from '../../../protocol/base/contract/rights.ts';
import { carryOut } from './ask.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { createBed, play, pullPlug } from './mesh.ts';

fakeMachine();

const ABOUT = { action: 'move', name: 'rows' } as const;
const deployer = (name: string) => ({ name, role: 'deploy', stacks: ['shop'] }) as User;

/** The user `ci` has begun a move on h2, which runs until it is cancelled. h1 takes all requests. */
async function raise() {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-operations-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const bed = createBed(root, { hosts: 3 });
  await play(bed, 3_000);
  const [h1, h2] = [bed.machines.get('h1')!, bed.machines.get('h2')!];
  const run = (_: unknown, cancelled: AbortSignal) =>
    new Promise<object>((_done, fail) => cancelled.addEventListener('abort', () => fail(cancelled.reason)));
  const move = { title: 'move rows', about: ABOUT, isCancellable: true, run };
  enter(h2.life, () => h2.member.operations.begin(move, null, 'ci'));
  const { id } = h2.member.operations.list()[0]!;
  async function list(all = 'true') {
    await play(bed, 2_000);
    return carryOut<OperationInfo[]>(bed, h1, { route: 'GET /operations', query: { all } });
  }
  const cancel = (user?: User, operation = id) =>
    carryOut(bed, h1, { route: 'POST /operations/:operation/cancel', params: { operation }, user });
  return { bed, h1, h2, id, list, cancel };
}

it('lists them only with `all`, also while a host is lost, and cancels one', async () => {
  const { bed, id, list, cancel } = await raise();
  expect(await list('false')).toEqual([]);
  pullPlug(bed, bed.machines.get('h3')!);
  expect(await list()).toMatchObject([{ id, host: 'h2', about: ABOUT, state: 'running' }]);
  await expect(cancel(undefined, 'other')).rejects.toThrow('no such operation: other');
  await cancel();
  expect(await list()).toMatchObject([{ state: 'cancelled', error: { code: 'CANCELLED' } }]);
});

it("a deployer sees what another user's operation is about, and cancels only its own", async () => {
  const { h1, list, cancel } = await raise();
  const user = deployer('lead');
  await expect(cancel(user)).rejects.toThrow('the operation of another user');
  const request = { host: { member: h1.member }, params: {}, caller: { user } };
  expect(withoutOtherStacks('GET /operations', request as never, await list())).toMatchObject([
    { host: 'h2', about: ABOUT, state: 'running' },
  ]);
  await cancel(deployer('ci'));
  expect(await list()).toMatchObject([{ state: 'cancelled' }]);
});

it("a deployer gets no command that names another stack's folder", async () => {
  const { h1 } = await raise();
  const request = { host: { member: h1.member }, params: {}, caller: { user: deployer('lead') } };
  const fixes = [{ command: 'mkdir -p /srv/bank' }, { command: 'shoal why bank_web' }];
  const told = JSON.stringify(withoutOtherStacks('GET /status', request as never, { stack: 'bank', fixes }));
  expect([told.includes('/srv/bank'), told.includes('shoal why')]).toEqual([false, true]);
});

it('a worker gets no text of an error, which may quote output', async () => {
  const { h2, list, cancel } = await raise();
  await cancel();
  expect(JSON.stringify(await list())).toContain('a client has cancelled it');
  const worker = { ...h2.member, hidesOutput: true };
  const [asked] = await listOperationsCall.ask(worker, [h2.host.id], 1_000, {});
  expect(asked).toMatchObject({ answer: [{ state: 'cancelled' }] });
  expect(JSON.stringify(asked)).not.toContain('a client has cancelled it');
});
