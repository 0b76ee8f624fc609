import type { Envelope } from '../../../protocol/base/contract/api.ts';
import { isFolder } from '../../../protocol/base/formats/folder.ts';
import { type Context, show } from '../../connection/context.ts';

interface Removed {
  removed: string[];
  /** volumes that no service uses any more */
  volumes?: string[];
  /** those of `volumes` whose files are in a folder of a host or on a file server, where no command deletes them */
  outside?: string[];
  notes?: string[];
}

const text = ({ removed, volumes = [], outside = [], notes = [] }: Removed): string => {
  if (removed.length === 0) return 'nothing to remove';
  const folders = volumes.filter((name) => isFolder(name) || outside.includes(name));
  const named = volumes.filter((name) => !folders.includes(name));
  const them = named.length === 1 ? 'it' : 'them';
  return [
    `removed ${removed.join(', ')}`,
    ...(named.length > 0
      ? [`kept the data in ${named.join(', ')}: \`shoal volume rm ${named.join(' ')}\` deletes ${them}`]
      : []),
    ...(folders.length > 0 ? [`kept the files in ${folders.join(', ')}: shoal never deletes a folder`] : []),
    ...notes,
  ].join('\n');
};

/** The agent answers once the services that depend on others have ended, each within its grace period. */
export const ENDING_MS = 3_600_000;

export const removeStack = async (context: Context, stack: string): Promise<void> => {
  show(
    context,
    await context.call('DELETE /stacks/:stack', { params: { stack }, deadlineMs: ENDING_MS }),
    text,
  );
};

export const removeServices = async (context: Context, services: readonly string[]): Promise<void> => {
  const removed: string[] = [];
  const volumes: string[] = [];
  const outside: string[] = [];
  const notes: string[] = [];
  let last: Envelope<Removed> | undefined;
  try {
    for (const service of services) {
      last = await context.call('DELETE /services/:service', { params: { service } });
      removed.push(...last.data.removed);
      volumes.push(...(last.data.volumes ?? []));
      outside.push(...(last.data.outside ?? []));
      notes.push(...(last.data.notes ?? []));
    }
  } catch (error) {
    // Name the services that were removed before the failure.
    if (last) context.tell(text({ removed, volumes, outside, notes }));
    throw error;
  }
  if (last)
    show(context, { ...last, data: { removed, volumes, outside, ...(notes.length > 0 && { notes }) } }, text);
};
