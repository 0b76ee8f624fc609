/**
 * A worker changes no service and no host: its own agent refuses the command, and other hosts refuse the
 * rows.
 */
import { expect, it } from 'vitest';
import type { Command } from '../../../protocol/base/input.ts';
import { rowKey } from '../../../protocol/rows/records/row.ts';
import { signRow } from '../../../protocol/rows/records/sign.ts';
import { createCrypto, MESH } from '../../../sim/machine/crypto.ts';
import { command, commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

const mesh = readyMesh(3, { workers: ['h3'] });
const [first, second, worker] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
deploy(mesh, first, serviceSpec('web', 1));
commandOk(mesh, first, { command: 'setHostLabels', host: 'h3', set: { zone: 'a' }, remove: [] });

it.each<Command>([
  { command: 'deploy', stack: null, services: [serviceSpec('own', 1)] },
  { command: 'removeServices', services: ['web'] },
  { command: 'setHostLabels', host: 'h3', set: { vault: 'yes' }, remove: [] },
  { command: 'removeHost', host: 'h1' },
])('a worker refuses the command $command', (order) => {
  const answer = command(mesh, worker, order);
  runFor(mesh, 500);
  expect(answer.result).toMatchObject({ ok: false, failure: { code: 'NOT_ALLOWED' } });
});

it.each(['service', 'node'])(
  "a row of kind %s counts with an operator's signature, and not with a worker's",
  (kind) => {
    const { rows } = stateOf(first).table;
    const model = [...rows.values()].find((row) => row.kind === kind)!;
    const held = [second, worker].map(({ id, name }) => {
      const row = signRow(createCrypto(name), MESH, { ...model, origin: id, hlc: model.hlc + 1 });
      first.agent?.loop.post({
        kind: 'message',
        from: id,
        message: { type: 'rows', how: 'repair', rows: [row] },
      });
      runFor(mesh, 50);
      return rows.has(rowKey(row));
    });
    expect(held).toEqual([true, false]);
  },
);
