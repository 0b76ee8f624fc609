// An operator drains a host with its data, and makes it active again afterwards.
import { ANY_HOME, type Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'host',
  takes: ['stacks'],
  play: ({ shoal, host: { name } }) =>
    shoal(`host drain --with-data ${name}`, { claims: { ...ANY_HOME, [`availability:${name}`]: 'drain' } }),
  end: ({ shoal, host: { name } }) =>
    shoal(`host activate ${name}`, { claims: { [`availability:${name}`]: 'active' } }),
} satisfies Step;
