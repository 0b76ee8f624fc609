import { CommandError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';

/** Returns the stack that a name means, or null if it means something else, or nothing. */
export async function stackNamed(context: Context, name: string): Promise<string | null> {
  const answer = await context.call('GET /targets/:names', { params: { names: name } }).catch((error) => {
    if (!(error instanceof CommandError) || error.code !== 'NOT_FOUND' || name.startsWith('stack:'))
      throw error;
  });
  return answer?.data[0]?.kind === 'stack' ? name.replace(/^stack:/, '') : null;
}
