/** Plays systemd's part in the orderly shutdown of a simulated host. */
import { shutdownOf } from '../../../protocol/membership/verdict/shutdown.ts';
import { describeShutdownWait } from '../../../protocol/reconcile/containers/shutdown.ts';
import { cutPower, type Host, stopAgent } from '../../../sim/machine/host.ts';
import { commandOk, type Mesh, runFor, runUntilTrue, stateOf } from '../../../sim/mesh/mesh.ts';

export const awaitedAt = (host: Host): string | null =>
  describeShutdownWait(stateOf(host), shutdownOf(stateOf(host), host.id)!);

export const beginShutdown = (mesh: Mesh, host: Host, isPowerOff = false): unknown =>
  commandOk(mesh, host, { command: 'shutDown', isPowerOff });

/** Returns how long the step has taken. */
export function shutDown(mesh: Mesh, host: Host, isPowerOff = false): number {
  const began = mesh.world.now;
  beginShutdown(mesh, host, isPowerOff);
  runUntilTrue(
    mesh,
    170_000,
    () => awaitedAt(host) === null,
    () => String(awaitedAt(host)),
  );
  const tookMs = mesh.world.now - began;
  stopAgent(host);
  runFor(mesh, 1_000);
  cutPower(host);
  return tookMs;
}
