/**
 * Describes the restarts and memory kills of a running task, in the words that the command line and the
 * console share.
 */
import type { TaskInfo } from '../../../protocol/base/contract/services.ts';

/**
 * `ago` turns an ISO time into words such as `40 s`. The list is empty if there were no restarts or kills.
 */
export function restartHistory(
  { state, restarts, lastExit, outOfMemoryAt }: TaskInfo,
  ago: (time: string) => string,
): string[] {
  if (state !== 'running') return [];
  const times = restarts === 1 ? '1 restart' : `${restarts} restarts`;
  return [
    ...(restarts ? [lastExit ? `${times}, the last ${ago(lastExit.at)} ago: ${lastExit.text}` : times] : []),
    ...(outOfMemoryAt ? [`a process ran out of memory and was killed ${ago(outOfMemoryAt)} ago`] : []),
  ];
}
