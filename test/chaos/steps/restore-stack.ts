// An operator makes a backup, deploys a release, and takes the stack's data and release back to that backup.
import { volumesOf } from '../history.ts';
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  async play({ shoal, deploy, stack, fresh, facts }) {
    const claims = { [`release:${stack}`]: facts[`release:${stack}`] ?? null, [`home:${stack}`]: null };
    const { code, at: since, end } = await shoal(`backups run ${stack}`);
    if (code !== 0) return;
    await deploy(stack, fresh);
    // `--at` counts whole seconds.
    const kept = Math.floor(end / 1_000) * 1_000 + 999;
    const line = `restore ${stack} --at ${new Date(kept).toISOString()} --overwrite --yes`;
    const wish = { claims, restores: { volumes: volumesOf(stack), since, kept } };
    // A restore that breaks off leaves the stack stopped, and the same command continues it.
    if ((await shoal(line, wish)).code !== 0)
      await shoal(line, { ...wish, claims: { ...claims, [`runs:${stack}`]: null } });
  },
} satisfies Step;
