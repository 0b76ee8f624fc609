import { expect, it } from 'vitest';
import { askWhatIf, type Supposing } from '../../../agent/data/standby/whatif.ts';
import type { State } from '../../../protocol/state.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../mesh/releases.ts';

it('a host that does not tell its images gives the command a note, and the alert no answer', async () => {
  const mesh = releaseMesh(1);
  release(mesh, mesh.hosts[0]!, [service('app:1')]);
  const state = stateOf(mesh.hosts[0]!);
  const member = {
    loop: { read: <T>(ask: (state: State) => T) => ask(state) },
    images: { platforms: () => Promise.reject(new Error('the engine is busy')) },
  } as unknown as Supposing;
  const questions = [{ lose: [state.self], drain: [] }];
  expect((await askWhatIf(member, questions)).notes.join()).toContain('are not known');
  await expect(askWhatIf(member, questions, { isForAlert: true })).rejects.toThrow('are not known');
});
