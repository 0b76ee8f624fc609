import type { RollbackOffer } from '../contract/problems.ts';
import { shellWord } from '../text/shell-word.ts';

/** Returns the command in backticks, ready to be pasted. */
export function rollbackCommand({ name, to, isAmbiguous }: RollbackOffer): string {
  const target = shellWord(isAmbiguous ? `stack:${name}` : name);
  return `\`shoal rollback ${target}${to === undefined ? '' : ` --to ${to}`}\``;
}
