/** Prints every few seconds what the command is doing, so that a long step is not silent. */
import { oneLine } from '../../base/output/output.ts';

const EVERY_MS = 8_000;

export interface Progress {
  /** Names the present step. Null: stay silent, as while a prompt waits or once the command ends. */
  doing(step: string | null): void;
}

export function showProgress(tell: (line: string) => void): Progress {
  let timer: NodeJS.Timeout | undefined;
  let present = { step: '', since: 0 };
  const say = (): void =>
    tell(`${oneLine(present.step)} (${Math.round((performance.now() - present.since) / 1000)} s)`);
  return {
    doing(step) {
      if (step === null) {
        clearInterval(timer);
        timer = undefined;
        return;
      }
      if (step !== present.step) present = { step, since: performance.now() };
      // One timer serves all steps, since many short steps are a long silence too.
      timer ??= setInterval(say, EVERY_MS).unref();
    },
  };
}
