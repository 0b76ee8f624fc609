/** Tells the core what a copy has achieved. */
import type { Command } from '../../../protocol/base/input.ts';
import type { Loop } from '../../loop/loop.ts';

export const runCoreCommand = (loop: Pick<Loop, 'command'>, command: Command): Promise<void> =>
  new Promise((resolve, reject) => {
    loop.command(command, (result) => (result.ok ? resolve() : reject(new Error(result.failure.message))));
  });

/** Records in the mesh that this host has a complete copy. Rejects while the agent is still starting. */
export async function recordVolumeArrival(
  { command }: { command: Loop['command'] | null },
  volume: string,
): Promise<void> {
  if (!command) throw new Error('the agent is still starting');
  await runCoreCommand({ command }, { command: 'volumeArrived', volume });
}
