import type { ApiEnvelope } from '../../protocol/base/contract/api.ts';
import { isBindPath } from '../../protocol/base/formats/folder.ts';
import { type Context, show } from '../connection/context.ts';
import { tellResults } from '../follow/results.ts';

const REMOVE_MS = 60_000;

export const deleteVolume = (context: Context, volume: string, host?: string) =>
  context.call('DELETE /volumes/:volume', {
    params: { volume },
    query: host === undefined ? {} : { host },
    deadlineMs: REMOVE_MS,
  });

export const deletedText = (removed: readonly { removed: string; hosts: string[] }[]): string =>
  removed
    .map(({ removed: name, hosts }) => {
      const where = `${name} on ${hosts.join(', ')}`;
      return isBindPath(name) ? `stopped tracking ${where}: the files stay there` : `deleted ${where}`;
    })
    .join('\n');

/** Prints what was deleted, unless the output is JSON. Returns null if there are no volumes. */
export const deleteVolumes = async (context: Context, volumes: readonly string[], host?: string) => {
  const removed: { removed: string; hosts: string[] }[] = [];
  let last: ApiEnvelope<unknown> | undefined;
  try {
    for (const volume of volumes) {
      const envelope = await deleteVolume(context, volume, host);
      removed.push(envelope.data);
      if (!context.json) tellResults(context, [envelope.data]);
      last = envelope;
    }
  } catch (error) {
    // Name the volumes that were deleted before the failure.
    if (removed.length > 0) context.tell(deletedText(removed));
    throw error;
  }
  if (!last) return null;
  const answer = { ...last, data: removed };
  if (!context.json) show(context, answer, deletedText);
  return answer;
};
