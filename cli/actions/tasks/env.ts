import { UsageError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';

/**
 * Reads `-e` as docker does: a name alone takes its value from this environment, and is left out if it has
 * none.
 */
export const readEnv = (entries: string[], env: Context['io']['env']): string[] =>
  entries.flatMap((entry) => {
    if (/^[^=]+=/.test(entry)) return [entry];
    if (entry === '' || entry.startsWith('=')) throw new UsageError(`-e ${entry}: use NAME=value or NAME`);
    const value = env[entry];
    return value === undefined ? [] : [`${entry}=${value}`];
  });
