/** Reads the value of `--tail`. */
import { InvalidArgumentError } from 'commander';

export const parseTail = (text: string): number => {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('Expected a whole number.');
  return Number(text);
};
