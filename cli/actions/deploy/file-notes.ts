/** Prints the notes about the compose files of a deploy. */

import { oneLine } from '../../base/output/output.ts';
import type { Loaded } from '../../compose/load.ts';
import { placeOf } from '../../compose/read/position.ts';
import type { FileNote, Remark } from '../../compose/report.ts';
import type { Context } from '../../connection/context.ts';
import type { Deploy } from './request.ts';

const serviceOf = ({ key }: Remark): string | undefined => /^services\.([^.]+)\./.exec(key)?.[1];

const kindOf = ({ key, message }: Remark): string => `${key.replace(/^services\.[^.]+\./, '.')} ${message}`;

/** Names the other services that a note applies to, or the other keys if those differ. */
function othersIn(alike: readonly Remark[]): string[] {
  const isOneKind = new Set(alike.map(kindOf)).size === 1;
  const names = alike.flatMap((note) => (isOneKind ? (serviceOf(note) ?? []) : note.key));
  return [...new Set(names)].slice(1);
}

/**
 * Prints each kind of note once, at its first place. The brief output also has only one note for each unset
 * variable.
 */
export function tellFileNotes(context: Context, notes: readonly FileNote[], isVerbose = context.json): void {
  const shown = notes.filter(({ level }) => isVerbose || level !== 'info');
  const groups = Map.groupBy(shown, (note) => (!isVerbose && note.subject) || kindOf(note));
  for (const alike of groups.values()) {
    const { at, key, message } = alike[0]!;
    const others = othersIn(alike);
    context.tell(
      `note: ${placeOf(at)}: ${key}: ${message}${others.length > 0 ? ` (also ${others.join(', ')})` : ''}`,
    );
  }
}

/**
 * These notes point to likely mistakes, or to guesses that the file should make explicit, so every deploy
 * repeats them.
 */
const REPEATED: FileNote['kind'][] = ['unset-variable', 'unknown-setting', 'dumps'];

/**
 * Lists the keys whose notes the stack's stored file has too. Both files are compared in the stored form,
 * which has absolute paths.
 */
async function keysWithOldNotes(context: Context, loaded: Loaded): Promise<string[]> {
  const { stack, services } = loaded;
  const stored = await context.call('GET /stacks/:stack/config', { params: { stack } }).catch(() => null);
  if (!stored?.data.text) return [];
  const { loadMerged } = await import('../../compose/load.ts');
  const before = loadMerged(stored.data.text, stack)?.notes ?? [];
  const after = loadMerged(loaded.merged(services) ?? '', stack)?.notes ?? loaded.notes;
  const isOld = (note: FileNote): boolean =>
    before.some(({ key, message }) => key === note.key && message === note.message);
  return [...Map.groupBy(after, ({ key }) => key)].flatMap(([key, notes]) => (notes.every(isOld) ? key : []));
}

export async function tellNewFileNotes({ context, loaded, body, isVerbose }: Deploy): Promise<void> {
  const mounted = (body.liveFolders ?? []).map(({ key }) => loaded.filePaths.get(key));
  const notes = loaded.notes.filter(({ kind, subject }) => kind !== 'copied' || !mounted.includes(subject));
  const isToldOnce = ({ kind, level }: FileNote): boolean => level !== 'info' && !REPEATED.includes(kind);
  const old = !isVerbose && notes.some(isToldOnce) ? await keysWithOldNotes(context, loaded) : [];
  const added = notes.filter((note) => !isToldOnce(note) || !old.includes(note.key));
  tellFileNotes(context, added, isVerbose);
  const copied = new Set(notes.flatMap(({ kind, subject }) => (kind === 'copied' && subject) || []));
  if (!isVerbose && copied.size > 0)
    context.tell(oneLine(`copied with this release, so a change needs a deploy: ${[...copied].join(', ')}`));
}
