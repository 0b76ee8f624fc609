// A host loses a share of the packets that come to it.
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  takes: ['network'],
  sharesHost: true,
  play: ({ bed, host, pick }) => bed.loss(host.index, pick([0.05, 0.2, 0.5])),
  end: ({ bed }) => bed.healAll(),
} satisfies Step;
