/** The connections of a key that is revoked while they are open. */
import { afterEach, expect, test } from 'vitest';
import type { MembershipStatus } from '../../agent/drivers/mesh/cutoff.ts';
import { bytesOf, closeAll, dialled, floodStands, fullMesh, newRoot, startNode } from './nodes.ts';

afterEach(closeAll);

const signal = new AbortController().signal;

test('a removed host loses its open calls, and its later links carry only messages', async () => {
  const root = newRoot();
  let standing: MembershipStatus = 'member';
  const [a, removed] = [await startNode(root, { standing: () => standing }), await startNode(root)];
  fullMesh([a, removed]);
  await floodStands([a, removed]);
  const open = await removed.mesh.call(a.host, signal);
  await open.write(bytesOf('exec'));
  await expect.poll(() => a.calls).toHaveLength(1);

  standing = 'removed';
  const ups = a.up.length;
  a.mesh.setLinks([]);
  await expect.poll(() => [a.calls[0]?.closed.aborted, open.closed.aborted]).toEqual([true, true]);
  await expect.poll(() => a.up.length).toBeGreaterThan(ups);
  const downs = a.down.length;
  const later = removed.mesh
    .call(a.host, signal)
    .then((call) => call.write(bytesOf('exec')).then(() => call.read()));
  await expect(later).rejects.toThrow();
  await expect(a.mesh.call(removed.host, signal)).rejects.toThrow();
  await expect
    .poll(() => {
      a.mesh.send(removed.host, bytesOf('removed'));
      a.mesh.broadcast(bytesOf(`later ${performance.now()}`));
      removed.mesh.broadcast(bytesOf(`later ${performance.now()}`));
      return removed.frames.length > 0 && a.down.length > downs;
    })
    .toBe(true);
  expect([...a.floods, ...removed.floods].filter((text) => text.startsWith('later'))).toEqual([]);
  expect(a.calls).toHaveLength(1);
});

test('the core never hears of a stranger below a removed host', async () => {
  const root = newRoot();
  const [a, stranger] = [await startNode(root, { standing: () => 'void' }), await startNode(root)];
  await dialled(stranger.mesh, a.mesh.address.port);
  await expect.poll(() => a.down).toContain(stranger.host);
  expect(a.up).toEqual([]);
});
