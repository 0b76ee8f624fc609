import { createInterface } from 'node:readline/promises';
import { badRequest } from '../base/failure.ts';
import { escaped } from '../base/output/harmless.ts';
import type { Context } from './context.ts';

export const confirm = (context: Context, deleted: string, question: string): Promise<boolean> =>
  ask(context, `deletes ${deleted}`, question);

/** Asks for confirmation on a terminal. Ctrl-D means no. Without a terminal `--yes` is required. */
export const ask = async ({ io }: Context, what: string, question: string): Promise<boolean> => {
  if (!io.stdin?.isTTY) throw badRequest(`this ${what}: add --yes to confirm`);
  io.stderr.write(`${escaped(question)} [y/N] `);
  const lines = createInterface({ input: io.stdin });
  try {
    for await (const line of lines) return /^y(es)?$/i.test(line.trim());
    return false;
  } finally {
    lines.close();
  }
};
