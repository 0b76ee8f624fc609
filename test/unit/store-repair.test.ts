/**
 * A damaged store opens, says so in the log, and can be written again. Other hosts then refill it
 * (test/unit/mesh/control/refill).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openRowStore } from '../../agent/loop/store.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from './mesh/scenario.ts';
import { DAMAGES } from './store-damages.ts';

const { table } = stateOf(hostOf(readyMesh(1), 1));
const ROWS = [...table.kinds.values()].flatMap((kind) =>
  [...kind.values()].flatMap((object) => [...object.values()].map(({ row }) => row)),
);

it.each(Object.entries(DAMAGES))('a store that is %s is repaired or set aside', async (_, damage) => {
  const dir = mkdtempSync(join(tmpdir(), 'shoal-store-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const logged: string[] = [];
  const open = () => openRowStore(dir, (_level, text) => void logged.push(text));
  const fill = async (): Promise<void> => {
    const store = await open();
    const { meta } = await store.held();
    await store.persist({ put: ROWS, remove: [], meta });
    await store.close();
  };
  await fill();
  expect(logged).toEqual([]);

  damage(join(dir, 'store'));
  await fill();
  expect(logged).toEqual([
    "the agent's database is damaged and is being repaired",
    expect.stringMatching(/^the agent's database (was repaired|cannot be repaired)/),
  ]);
  const store = await open();
  expect((await store.held()).rows).toHaveLength(ROWS.length);
  await store.close();
  expect(logged).toHaveLength(2);
});
