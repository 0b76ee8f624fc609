/** Prints one line for each step with its time. On a terminal the time runs while the step does. */
import { durationText } from '../../protocol/base/text/duration-text.ts';

export interface Out {
  write(text: string): boolean;
  isTTY?: boolean;
}

const DRAW_EVERY_MS = 250;
const ERASE = '\r\x1b[2K';

/** Runs `job` and prints its result. Prints nothing once `signal` has ended the run. */
export type Step = (name: string, job: () => Promise<string>) => Promise<void>;

export const createStep =
  (out: Out, signal?: AbortSignal): Step =>
  async (name, job) => {
    const started = performance.now();
    const passed = (): string => durationText(performance.now() - started).padStart(7);
    const head = (): string => `${name.padEnd(8)} ${passed()}`;
    const say = (line: string): void => {
      clearInterval(timer);
      if (!signal?.aborted) out.write(`${out.isTTY ? ERASE : ''}${head()}  ${line}\n`);
    };
    const timer = out.isTTY ? setInterval(() => out.write(`\r${head()}  ...`), DRAW_EVERY_MS) : undefined;
    try {
      say(await job());
    } catch (error) {
      say('FAILED');
      throw error;
    }
  };
