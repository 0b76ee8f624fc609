// An operator gives a stack a second domain, or takes it away.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play({ shoal, stack, facts }) {
    const [fact, name] = [`www:${stack}`, `www.${stack}.test`];
    return facts[fact] === 'yes'
      ? shoal(`unexpose ${name}`, { claims: { [fact]: 'no' } })
      : shoal(`expose ${stack}_web http://${name}`, { claims: { [fact]: 'yes' } });
  },
} satisfies Step;
