// A host shuts down in good order, and boots again. Beside agents of release 0.4 it goes down unprepared.
import { setTimeout as pause } from 'node:timers/promises';
import { shutDown } from '../../hosts/shutdown.ts';
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  play: ({ bed, host }) => shutDown(bed, host.index),
  async end({ bed, host, pick }) {
    // The shutdown itself takes most of a round, so the host stays off by itself for long enough for a takeover.
    await pause(pick([0, 5_000, 40_000]));
    await bed.raise(host.index);
  },
} satisfies Step;
