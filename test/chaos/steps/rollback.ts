// An operator deploys a good release, and takes it back.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  async play({ deploy, shoal, stack, fresh, facts }) {
    const claims = { [`release:${stack}`]: facts[`release:${stack}`] ?? null };
    if ((await deploy(stack, fresh)).code === 0) await shoal(`rollback ${stack}`, { claims });
  },
} satisfies Step;
