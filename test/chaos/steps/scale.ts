// An operator scales nginx.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play({ shoal, stack, pick, facts }) {
    const replicas = pick(['1', '2', '3', '4'].filter((count) => count !== facts[`replicas:${stack}`]));
    return shoal(`scale ${stack}_web=${replicas}`, { claims: { [`replicas:${stack}`]: replicas } });
  },
} satisfies Step;
