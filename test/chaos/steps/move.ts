// An operator moves the database to another host.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play({ shoal, stack, bed, facts, pick }) {
    const fact = `home:${stack}`;
    const { name } = pick(bed.hosts().filter((host) => host.name !== facts[fact]));
    return shoal(`volume move ${stack}_db --to ${name} --detach`, { claims: { [fact]: name } });
  },
} satisfies Step;
