/** Reads the value of a flag such as `--tail` or `--replicas`. */
import { InvalidArgumentError } from 'commander';

export const parseWholeNumber = (text: string): number => {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('Expected a whole number.');
  return Number(text);
};
