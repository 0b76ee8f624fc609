// An operator makes two backups, and takes both volumes back to the moment at which the second began.
// That loses the orders since the first.
import { volumesOf } from '../history.ts';
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  async play({ shoal, stack, history }) {
    const line = `backups run ${stack}`;
    await shoal(line);
    const since = history.commands.findLast((one) => one.line === `shoal ${line}` && one.code === 0)?.at ?? 0;
    const began = (await shoal(line)).at;
    // A whole second could be the start of that backup, and would then name it.
    const kept = Math.ceil(began / 1_000 + 1) * 1_000 + 999;
    const at = new Date(kept).toISOString();
    for (const volume of volumesOf(stack))
      await shoal(`volume restore ${volume} --at ${at} --overwrite`, {
        restores: { volumes: [volume], since, kept },
        claims: { [`home:${stack}`]: null },
      });
  },
} satisfies Step;
