// The docker command drives a mesh of real hosts. The transcripts beside this file have the commands and their output.
// test/long/docker-api/swarm.test.ts plays the other ones.

import { afterAll, beforeAll, beforeEach, describe, it } from 'vitest';
import type { Bed } from '../bed.ts';
import { restore } from '../restore.ts';
import { mesh } from '../scenario.ts';
import { available } from '../setup.ts';
import { replay } from './replay.ts';
import { play } from './transcript.ts';

const DEBIAN = '/usr/bin';

describe.skipIf(!available().ok)('the docker command on three hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await mesh('e2e-swarm', 3);
  });
  beforeEach(async () => {
    await restore(bed);
    await play(bed, 'clear', DEBIAN);
  });
  afterAll(() => bed?.down());

  for (const name of ['nodes', 'services', 'stacks'])
    it(`manages ${name} with Debian's version`, () => play(bed, name, DEBIAN));

  it('answers captured requests with the statuses and fields of Swarm', () => replay(bed, 'captured.jsonl'));

  it('answers captured requests about containers, images and events as an engine does', () =>
    replay(bed, 'captured-engine.jsonl'));
});
