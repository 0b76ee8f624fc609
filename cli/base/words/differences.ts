/** A plan may end up in the log of a CI job or in a screenshot, so it only names the variables, commands and labels that change. */
import type { Difference } from '../../../protocol/base/contract/api.ts';
import { HIDDEN } from '../../../protocol/base/formats/passwords.ts';
import { isPrivateDifference } from '../../../protocol/base/words/older.ts';

const hidden = (value: string | null): string | null => (value === null ? null : HIDDEN);

export const withoutPrivate = (one: Difference): Difference =>
  isPrivateDifference(one) ? { ...one, before: hidden(one.before), after: hidden(one.after) } : one;
