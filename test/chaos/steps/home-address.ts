// The home router gets a new public address, and forgets all connections.
import { sitesOf } from '../../hosts/sites/sites.ts';
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'mesh',
  takes: ['network'],
  needsSites: true,
  effect: 'cut',
  play: ({ bed }) => sitesOf(bed).changeAddress(),
} satisfies Step;
