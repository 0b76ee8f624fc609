/** What the command and the hosts agree on about the variables that Compose has filled in (rule C95). */

import { tryOr } from '../failures/try-or.ts';
import { hashText } from '../random.ts';
import { isLabelOfShoal, replaceValues } from './values.ts';

/** Shorter variables, such as `80` or `true`, occur in most lines by chance. */
export const MIN_HIDDEN_CHARACTERS = 8;

export interface FilledValue {
  name: string;
  value: string;
}

export const textHashOf = (whole: string): string => hashText(whole, 10);

/** Lists the texts that may have a variable in them, with those inside the JSON of shoal's labels. */
export function textsOfSettings(settings: unknown): string[] {
  const texts: string[] = [];
  replaceValues(settings, (value, path) => {
    const json = isLabelOfShoal(path.at(-1) ?? '') ? tryOr(null, () => JSON.parse(value)) : null;
    texts.push(...(json ? textsOfSettings(json) : [value]));
    return value;
  });
  return texts;
}
