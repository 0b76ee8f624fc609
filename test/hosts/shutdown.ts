// Plays systemd's part in an orderly shutdown of a test host.
import type { Ran } from '../cli/run.ts';
import type { Bed } from './bed.ts';
import { cli } from './scenario.ts';

/** Runs the step of `shoal-shutdown.service`, and returns its result. The host goes down whatever that is. */
export async function shutDown(bed: Bed, index: number): Promise<Ran> {
  const ran = await cli(bed.host(index), '__shutdown');
  await bed.stopAgent(index);
  await bed.kill(index);
  return ran;
}
