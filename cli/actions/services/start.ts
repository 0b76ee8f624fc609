/** Starts stopped services and stacks. */
import type { Context } from '../../connection/context.ts';
import { followAll } from '../../follow/wait/changes.ts';
import type { ReleaseOptions } from '../../follow/wait/settle.ts';

export async function startAll(context: Context, names: string[], options: ReleaseOptions): Promise<number> {
  const answer = await context.call('POST /start', { body: { names } });
  const envelope = { ...answer, data: answer.data.map(({ result }) => result) };
  return followAll(context, answer.data, options, envelope);
}
