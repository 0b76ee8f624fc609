/** A deploy names external networks that nothing else has, and joins equal notes of several services. */
import { expect, it } from 'vitest';
import { checkExternalNetworks } from '../../cli/actions/deploy/external-networks.ts';
import type { Context } from '../../cli/connection/context.ts';
import { foldNotes } from '../../cli/follow/fold-notes.ts';

async function notesOf(name: string, networks: Record<string, string[]>): Promise<string[]> {
  const told: string[] = [];
  const data = Object.entries(networks).map(([one, services]) => ({ name: one, services }));
  const context = {
    call: async () => ({ data }),
    tell: (line: string) => told.push(line),
  } as unknown as Context;
  const spec = {
    Name: 'a_web',
    TaskTemplate: { ContainerSpec: { Image: 'web' } },
    Networks: [{ Target: name }],
  };
  await checkExternalNetworks(context, 'a', [spec], [name]);
  return told;
}

it('an external network that nothing else has is refused only if it is new and a name is near', async () => {
  const backend = ['b_db'];
  expect(await notesOf('backend', { backend })).toEqual([]);
  expect(await notesOf('edge', { backend })).toEqual([expect.stringContaining('no other stack has')]);
  expect(await notesOf('bakend', { backend, bakend: ['a_web'] })).toEqual([
    expect.stringContaining('did you mean'),
  ]);
  await expect(notesOf('bakend', { backend })).rejects.toThrow('did you mean backend?');
});

it('equal notes are said once, with all their services', () => {
  expect(foldNotes(['a_web: it waits', 'no service', 'a_db: it waits'])).toEqual([
    'a_web, a_db: it waits',
    'no service',
  ]);
});
