// After a command has protected a domain and ended with 0, no stranger reaches its tasks until a command
// opens it.
import { clockOf, type History } from '../history.ts';

export const accessRulesHold = ({ entries, commands }: History): string[] =>
  entries
    .flatMap(({ client, at, end, below }) => {
      if (below) return `${client} got into ${below} at ${clockOf(at)}, although that name has a rule`;
      const last = commands.findLast((one) => one.claims.lock === 'yes' && one.code === 0 && one.end < at);
      const isOpened = commands.some(
        (one) => one.claims.lock === 'no' && one.at > (last?.end ?? 0) && one.at < end,
      );
      return last && !isOpened
        ? `${client} got in at ${clockOf(at)}, after \`${last.line}\` had ended with 0`
        : [];
    })
    .slice(0, 3);
