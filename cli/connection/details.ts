/** Holds back lines that need no action from the user. They are printed with `--verbose` or `--json`, and if the command fails. */
import type { Context } from './context.ts';

export interface Details {
  /** True while `tell` holds lines back. */
  isHolding(): boolean;
  tell(line: string): void;
  /** Prints the lines that were held back. Later ones are printed at once. */
  release(): void;
}

export function createDetails(context: Context, isVerbose: boolean): Details {
  const held: string[] = [];
  let isHolding = !isVerbose && !context.json;
  return {
    isHolding: () => isHolding,
    tell(line) {
      if (isHolding) held.push(line);
      else context.tell(line);
    },
    release() {
      isHolding = false;
      for (const line of held.splice(0)) context.tell(line);
    },
  };
}
