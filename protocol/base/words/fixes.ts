/** Makes and words the fixes of problems. */
import type { Fix } from '../contract/problems.ts';

/** A fix that no single command carries out. `does` is an instruction, such as `switch h2 on`. */
export const manualFix = (does: string): Fix => ({ command: null, does, loses: null });

export const hasCommand = ({ command }: Fix): boolean => command !== null;

/** Says what a fix does and what it loses. */
export const effectText = ({ does, loses }: Fix): string =>
  loses === null ? does : `${does}, and loses ${loses}`;

/** Words a fix for the middle of a message. */
export const fixText = (fix: Fix): string =>
  fix.command === null ? effectText(fix) : `\`${fix.command}\` ${effectText(fix)}`;

interface LabelledFix {
  /** `or`: instead of the fix before it; `and`: for another problem */
  label: 'fix' | 'or' | 'and';
  fix: Fix;
}

/** Joins the fixes of several problems, so that each is shown once. */
export function labelFixes(lists: readonly (readonly Fix[])[]): LabelledFix[] {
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
