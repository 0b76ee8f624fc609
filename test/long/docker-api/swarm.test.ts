// Debian's docker command and the newest drive a mesh of real hosts. The transcripts in test/hosts/swarm have the
// commands and their output.

import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, it } from 'vitest';
import type { Bed } from '../../hosts/bed.ts';
import { NEWER_USR } from '../../hosts/newer-docker.ts';
import { registryAvailable, registryOf } from '../../hosts/registry.ts';
import { restore } from '../../hosts/restore.ts';
import { mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { replay } from '../../hosts/swarm/replay.ts';
import { play } from '../../hosts/swarm/transcript.ts';

const newer = available();
const registry = await registryAvailable();
const DEBIAN = '/usr/bin';
const NEWEST = join(NEWER_USR, 'bin');

describe.skipIf(!available().ok)('the docker command on three hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await mesh('e2e-swarm-long', 3);
  });
  beforeEach(async () => {
    await restore(bed);
    await play(bed, 'clear', DEBIAN);
  });
  afterAll(() => bed?.down());

  for (const name of ['nodes', 'services', 'stacks']) {
    it(`manages ${name} with Debian's version`, () => play(bed, name, DEBIAN));
    it(`manages ${name} with the newest version`, ({ skip }) =>
      newer.ok ? play(bed, name, NEWEST) : skip(newer.why));
  }

  it('answers captured requests with the statuses and fields of Swarm', () => replay(bed, 'captured.jsonl'));

  it('answers captured requests about containers, images and events as an engine does', () =>
    replay(bed, 'captured-engine.jsonl'));

  it('waits until a stack is deployed, and until it is removed', ({ skip }) =>
    newer.ok ? play(bed, 'waiting', NEWEST) : skip(newer.why));

  it('says why tasks and updates fail', () => play(bed, 'failures', DEBIAN));

  it('hands its login for a registry to all hosts', async ({ skip }) => {
    if (!registry.ok) skip(registry.why);
    const { start, push } = registryOf(bed, 5000, { asksLogin: true });
    await start();
    await push(1, 'app:1', 'private');
    await play(bed, 'registry', DEBIAN);
  });

  it('lets a host leave, make a swarm of its own, and join again', () => play(bed, 'membership', DEBIAN));

  it('works on both sides of a partition, and on the last host', () => play(bed, 'faults', DEBIAN));
});
