/** Reads the value of `--expires`. */
import { InvalidArgumentError } from 'commander';
import { parseMillis } from '../../base/text/duration.ts';

export const parseExpiry = (text: string): number => {
  const ms = parseMillis(text);
  if (ms === undefined || ms <= 0) throw new InvalidArgumentError('Expected a duration such as 24h or 7d.');
  return ms;
};
