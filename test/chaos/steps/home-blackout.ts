// The home site loses power with its router, which may return with a new address.
import { sitesOf } from '../../hosts/sites/sites.ts';
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'mesh',
  takes: ['hosts', 'network'],
  needsSites: true,
  play: ({ bed }) => sitesOf(bed).powerOff(),
  async end({ bed, pick }) {
    if (pick([true, false])) await sitesOf(bed).changeAddress();
    await sitesOf(bed).powerOn();
  },
} satisfies Step;
