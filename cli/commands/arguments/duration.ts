import { InvalidArgumentError } from 'commander';
import { parseMillis } from '../../base/text/duration.ts';

export const duration =
  (mostMs: number, most: string) =>
  (text: string): number => {
    const ms = parseMillis(text) ?? 0;
    if (ms < 1_000 || ms > mostMs)
      throw new InvalidArgumentError(`Expected a duration from 1s to ${most}, such as 5m or 2h.`);
    return ms;
  };
