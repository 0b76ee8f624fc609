// The disk of a host's Docker fills up.
import { join } from 'node:path';
import { ok } from '../../hosts/bed.ts';
import type { Step } from '../step.ts';
import { ON_XFS } from '../world.ts';

const FILL =
  'fallocate -l $(($(df -B1 --output=avail . | tail -n1) - 8000000)) filler; cat /dev/zero >>filler';

export default {
  by: 'world',
  on: 'host',
  may: ({ host }) => ON_XFS.includes(host.index),
  play: ({ bed, host }) => bed.exec(host.index, ['sh', '-c', FILL], { cwd: join(host.dir, 'docker') }),
  end: async ({ bed, host }) => ok(await bed.exec(host.index, ['rm', join(host.dir, 'docker/filler')])),
} satisfies Step;
