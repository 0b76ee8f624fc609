// An operator takes both volumes back to the moment at which a backup began. That loses the orders since the backup before.
import type { Command } from '../history.ts';
import type { Step } from '../step.ts';

const isBackupOf =
  (stack: string) =>
  ({ line, code }: Command): boolean =>
    line === `shoal backups run ${stack}` && code === 0;

export default {
  by: 'operator',
  on: 'stack',
  // Release 0.3.0 takes a backup that ends after the time.
  may: ({ history, stack, older }) => older.size === 0 && history.commands.some(isBackupOf(stack)),
  async play({ shoal, stack, history }) {
    const since = history.commands.findLast(isBackupOf(stack))?.at ?? 0;
    const began = (await shoal(`backups run ${stack}`)).at;
    const kept = Math.ceil(began / 1_000 + 1) * 1_000;
    const wish = { restores: { stack, since, kept }, claims: { [`home:${stack}`]: null } };
    const at = new Date(kept).toISOString().replace('.000', '');
    for (const volume of ['db', 'uploads'])
      await shoal(`volume restore ${stack}_${volume} --at ${at} --overwrite`, wish);
  },
} satisfies Step;
