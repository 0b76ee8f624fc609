// A host is cut off from the others, alone or with a second one. Customers reach both sides.
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  takes: ['network'],
  effect: 'cut',
  sharesHost: true,
  play({ bed, host, pick }) {
    const all = bed.hosts().map(({ index }) => index);
    const side = [host.index, pick([host.index, pick(all)])];
    return bed.partition([side, all.filter((index) => !side.includes(index))]);
  },
  end: ({ bed }) => bed.healAll(),
} satisfies Step;
