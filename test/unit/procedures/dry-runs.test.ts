/** The dry runs behind the dialogs for data, users and invites say what the real agents then do. */

import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { changeEffects } from '../../../cli/base/words/change-effects.ts';
import type { ChangePlan } from '../../../protocol/base/contract/change-plans.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { volumeHome } from '../../../protocol/model/volumes/home.ts';
import { commandOk, stateOf } from '../../../sim/mesh/mesh.ts';
import { madeUpKey } from '../made-up-key.ts';
import { ask, carryOut, type Order } from './ask.ts';
import { fakeMachine } from './fakes/machine.ts';
import { createBed, play, pullPlug } from './mesh.ts';
import { DB, openShop, shopSpec, UPLOADS } from './shop.ts';

fakeMachine();

const CREDENTIALS = 'AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b';
const REPOSITORY = { to: 's3:s3.test/b', password: 'secret', credentials: CREDENTIALS };

/** The data is on h2, and h1 takes all orders. */
async function raise(constraint = 'node.hostname!=h1') {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-dry-runs-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const bed = createBed(root, { hosts: 3 });
  const shop = openShop(bed);
  await play(bed, 3_000);
  const h1 = bed.machines.get('h1')!;
  const order = <T>(given: Order) => carryOut<T>(bed, h1, given);
  for (const one of ['node.hostname==h2', constraint]) {
    const spec = { ...shopSpec(), EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8086 }] } };
    spec.TaskTemplate.Placement = { Constraints: [one] };
    await order({ route: 'POST /deploy', body: { stack: 'shop', services: [spec] } });
    await play(bed, 15_000);
  }
  async function answerTo(given: Order) {
    const asked = ask(h1, given);
    await play(bed, 300_000, asked.end);
    return { isDone: asked.end() === 'done', said: asked.said.join('; '), data: asked.data };
  }
  /** Asks for the dry run, and then makes the change. */
  async function both(given: Order, route = `${given.route}/plan`) {
    const { table } = stateOf(h1.host);
    const { changes } = table;
    const asked = ask(h1, { ...given, route: route as Order['route'] });
    expect(table.changes).toBe(changes);
    await play(bed, 1_000, asked.end);
    const effects = asked.data ? changeEffects(asked.data as ChangePlan) : [];
    const predicted = effects.map(({ text }) => text).join('\n');
    return { predicted, refusal: asked.said.join('; '), ...(await answerTo(given)) };
  }
  const homes = () => [DB, UPLOADS].map((volume) => volumeHome(stateOf(h1.host), volume));
  return { bed, h1, shop, order, both, homes, idOf: (name: string) => bed.machines.get(name)!.host.id };
}

const moveTo = (to: string): Order => ({
  route: 'POST /volumes/:volume/move',
  params: { volume: DB },
  body: { to },
});
const DRAIN: Order = { route: 'POST /hosts/:host/drain', params: { host: 'h2' }, body: { withData: true } };
const BACK_UP: Order = { route: 'POST /backups/:name/run', params: { name: MESH_BACKUP_NAME } };

it('a move takes the volumes along that it names, and names the copy that it replaces', async () => {
  const { bed, both, homes, idOf } = await raise();
  const there = await both(moveTo('h3'));
  expect(there.predicted).toContain(`${DB}, ${UPLOADS} are copied to h3`);
  expect(there.predicted).not.toContain('older copy');
  expect(homes()).toEqual([idOf('h3'), idOf('h3')]);
  await play(bed, 10_000);
  expect((await both(moveTo('h2'))).predicted).toContain(`older copy of ${DB}, ${UPLOADS} on h2 is replaced`);
  expect(homes()).toEqual([idOf('h2'), idOf('h2')]);
});

it.each([
  ['a move to a host that may not run the task', moveTo('h1')],
  ['a move to the host that has the data', moveTo('h2')],
  ['a drain with data that no host can take', DRAIN],
  ['a backup without a repository', BACK_UP],
  ['the removal of an unknown invite', { route: 'POST /invites/remove', body: { invites: ['gone'] } }],
] satisfies [string, Order][])('%s is refused like its dry run', async (_, given) => {
  const { refusal, isDone, said } = await (await raise('node.hostname==h2')).both(given);
  expect(refusal).not.toBe('');
  expect([isDone, said]).toEqual([false, expect.stringContaining(refusal)]);
});

it('a backup saves the volumes that it names, and fails when it says so', async () => {
  const { bed, order, both } = await raise();
  await order({
    route: 'POST /backups',
    body: { repository: REPOSITORY, schedule: '0 0 29 2 *', exclude: [UPLOADS] },
  });
  const first = await both(BACK_UP);
  expect(first.predicted).toMatch(`The files of ${DB} are saved from h2`);
  expect(first.predicted).toMatch(`The backup skips ${UPLOADS}`);
  expect([first.isDone, first.predicted.includes('will fail')]).toEqual([true, false]);
  const manifest = bed.repository.snapshots?.findLast(
    ({ tags, hostname }) => tags.includes('manifest') && hostname === 'shop',
  );
  expect(JSON.parse(Object.values(manifest!.files)[0]!).volumes).toMatchObject([{ name: DB }]);

  pullPlug(bed, bed.machines.get('h2')!);
  await play(bed, 60_000);
  const second = await both(BACK_UP);
  const [, why] = /will fail: (.*)\./.exec(second.predicted) ?? [];
  expect([second.isDone, second.said]).toEqual([false, expect.stringContaining(why!)]);
});

it('the removal of a user or a grant stops no task, and tells beforehand what stays', async () => {
  const { bed, h1, shop, order, both } = await raise();
  const added = { name: 'ci', keys: [madeUpKey(1)], role: 'deploy' as const, stacks: ['shop'] };
  commandOk(bed.mesh, h1.host, { command: 'addUser', added });
  const [writer] = shop.writers(DB);
  const grants = [{ kind: 'port', name: '8086' }];
  await order({ route: 'POST /grants', body: { stack: 'shop', grants } });
  const revoked = await both({ route: 'POST /grants/revoke', body: { stack: 'shop', grants } });
  const { notes } = revoked.data as { notes: string[] };
  expect(notes).toEqual([expect.stringContaining('stays with shop_app')]);
  expect(revoked.predicted).toBe(notes.join('\n'));

  const removal: Order = { route: 'DELETE /users/:name', params: { name: 'ci' } };
  const removed = await both(removal, 'POST /users/:name/remove/plan');
  expect(removed).toMatchObject({ predicted: 'No task starts, stops or moves.', isDone: true });
  await play(bed, 10_000);
  expect(shop.writers(DB)[0]?.container).toBe(writer?.container);
  const again = await both(removal, 'POST /users/:name/remove/plan');
  expect([again.isDone, again.said]).toEqual([false, again.refusal]);
});
