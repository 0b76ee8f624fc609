/** Reads compose files for a command, and turns their mistakes into its error. */

import { CommandError } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import type { LoadOptions } from '../../compose/names.ts';
import { ComposeError } from '../../compose/report.ts';
import type { Selection } from '../../compose/resolve/selection.ts';

export function withComposeErrors<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof ComposeError) throw new CommandError({ code: 'BAD_SPEC', message: error.message });
    throw error;
  }
}

/** The parser is imported here, since it would slow down every other command. */
export async function loadFiles(options: LoadOptions & Selection): Promise<Loaded> {
  const { loadCompose } = await import('../../compose/load.ts');
  return withComposeErrors(() => loadCompose(options));
}
