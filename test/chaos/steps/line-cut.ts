// The line between the sites carries nothing. Customers reach both sides.
import { sitesOf } from '../../hosts/sites/sites.ts';
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'mesh',
  takes: ['network'],
  needsSites: true,
  effect: 'cut',
  play: ({ bed }) => sitesOf(bed).cutLine(),
  end: ({ bed }) => sitesOf(bed).healLine(),
} satisfies Step;
