/** Creates and describes the fixes of problems. */
import type { Fix } from '../contract/problems.ts';

/** A fix that no single command carries out. `does` is an instruction, such as `switch h2 on`. */
export const fixWithoutCommand = (does: string): Fix => ({ command: null, does, loses: null });

export const fixHasCommand = ({ command }: Fix): boolean => command !== null;

export const describeFixEffect = ({ does, loses }: Fix): string =>
  loses === null ? does : `${does}, and loses ${loses}`;

/** Describes a fix, for use in the middle of a message. */
export const fixText = (fix: Fix): string =>
  fix.command === null ? describeFixEffect(fix) : `\`${fix.command}\` ${describeFixEffect(fix)}`;

interface LabelledFix {
  /** `or`: instead of the fix before it; `and`: for another problem */
  label: 'fix' | 'or' | 'and';
  fix: Fix;
}

/** Joins the fixes of several problems, so that each is shown once. */
export function mergeFixLists(lists: readonly (readonly Fix[])[]): LabelledFix[] {
  const shown = new Map<string, LabelledFix>();
  for (const list of lists) {
    const fresh = list.filter(({ command, does }) => !shown.has(command ?? does));
    for (const fix of fresh) {
      const laterLabel = fix === fresh[0] ? 'and' : 'or';
      shown.set(fix.command ?? fix.does, { label: shown.size === 0 ? 'fix' : laterLabel, fix });
    }
  }
  return [...shown.values()];
}
