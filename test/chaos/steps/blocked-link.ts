// The heartbeats of a host pass, but its connections to other agents carry nothing.
import { block, unblock } from '../../hosts/links.ts';
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  takes: ['network'],
  effect: 'cut',
  play: ({ bed, host, pick }) => block(bed, host, pick(['connections', 'large packets'] as const)),
  end: ({ bed, host }) => unblock(bed, host),
} satisfies Step;
