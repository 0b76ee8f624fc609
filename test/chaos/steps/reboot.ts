// A host shuts down in good order, and boots again.
import { setTimeout as pause } from 'node:timers/promises';
import { shutDown } from '../../hosts/shutdown.ts';
import { loadSteps, type Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  async play({ bed, host, history }) {
    const round = history.steps.at(-1)?.round;
    const { code, err } = await shutDown(bed, host.index);
    const steps = await loadSteps();
    const faults = history.steps.filter(
      (one) => one.round === round && steps.get(one.name.split(':')[0]!)?.by === 'world',
    );
    if (code !== 0 && faults.length === 1)
      throw new Error(`the shutdown of ${host.name} ended with ${code}, without any other fault: ${err}`);
  },
  async end({ bed, host, pick }) {
    // The shutdown itself takes most of a round, so the host stays off by itself for long enough for a
    // failover.
    await pause(pick([0, 5_000, 40_000]));
    await bed.raise(host.index);
  },
} satisfies Step;
