/** Starts stopped services and stacks. */

import { EXIT } from '../../base/failure.ts';
import { recreatedNote } from '../../base/words/restarting.ts';
import type { Context } from '../../connection/context.ts';
import { followAll } from '../../follow/wait/changes.ts';
import type { ReleaseOptions } from '../../follow/wait/settle.ts';
import { type Checkout, checkEdited } from './restart-checks.ts';

/** With a `checkout`, it names the files of which the started services have an outdated copy. */
export async function startAll(
  context: Context,
  names: string[],
  options: ReleaseOptions,
  checkout?: Checkout,
): Promise<number> {
  const answer = await context.call('POST /start', { body: { names } });
  const envelope = { ...answer, data: answer.data.map(({ result }) => result) };
  const code = await followAll(context, answer.data, options, envelope);
  const started = envelope.data.filter(({ result }) => result === 'updated').map(({ service }) => service);
  // Only now is it known which containers mount the real paths.
  if (checkout && started.length > 0) await checkEdited(context, checkout, started, false);
  if (code !== EXIT.done || options.detach || started.length === 0) return code;
  const tasks = await context.call('GET /tasks', { query: { service: started.join() } });
  for (const task of tasks.data) if (task.resumed?.isKept === false) context.tell(recreatedNote(task));
  return code;
}
