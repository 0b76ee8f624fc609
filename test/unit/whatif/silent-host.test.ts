import { expect, it, onTestFinished, vi } from 'vitest';
import { askWhatIf, type WhatIfContext } from '../../../agent/data/standby/whatif.ts';
import { platformsCall } from '../../../agent/features/images/call-platforms.ts';
import type { State } from '../../../protocol/base/state.ts';
import { runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../mesh/releases.ts';

it('a host that does not list its images lacks them for the command, with a note, but not for an alert', async () => {
  const mesh = releaseMesh(2);
  release(mesh, mesh.hosts[0]!, [service('app:1', 2)]);
  runFor(mesh, 10_000);
  const state = stateOf(mesh.hosts[0]!);
  const member = { loop: { read: <T>(ask: (state: State) => T) => ask(state) } } as unknown as WhatIfContext;
  const spy = vi.spyOn(platformsCall, 'ask').mockResolvedValue([
    {
      host: state.self,
      answer: {
        copies: [{ image: 'app:1', hasDigest: false, isDigestItsId: false, platform: 'linux/amd64' }],
        emulated: [],
      },
    },
    { host: stateOf(mesh.hosts[1]!).self, reason: 'it is busy' },
  ]);
  onTestFinished(() => spy.mockRestore());
  const ask = async (isForAlert: boolean) =>
    JSON.stringify(await askWhatIf(member, [{ lose: [state.self], drain: [] }], { isForAlert }));
  expect(await ask(false)).toMatch(/does not have the image app:1.*could not be listed/);
  expect(await ask(true)).not.toContain('has no image');
});
