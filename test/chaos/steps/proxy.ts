// An operator gives all hosts another image of Caddy.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'mesh',
  play({ shoal, facts, registry }) {
    const proxy = `${registry.address}/caddy${facts.proxy?.endsWith(':next') ? '' : ':next'}`;
    return shoal(`domains set --image ${proxy}`, { claims: { proxy } });
  },
} satisfies Step;
