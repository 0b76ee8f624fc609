// Debian's docker command and the newest drive a mesh of real hosts. The transcripts in test/hosts/swarm have
// the commands and their output.

import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, it, onTestFinished } from 'vitest';
import type { Bed } from '../../hosts/bed.ts';
import { NEWER_USR } from '../../hosts/newer-docker.ts';
import { registryAvailable, registryOf } from '../../hosts/registry.ts';
import { restore } from '../../hosts/restore.ts';
import { mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { replay } from '../../hosts/swarm/replay.ts';
import { play } from '../../hosts/swarm/transcript.ts';

const registry = await registryAvailable();
const NEWEST = join(NEWER_USR, 'bin');

describe.skipIf(!available().ok)('the docker command on three hosts', () => {
  let bed: Bed;
  /** a folder with the machine's own command, since the hosts have the newest one in /usr/bin */
  let debian: string;

  beforeAll(async () => {
    bed = await mesh('e2e-swarm-long', 3);
    debian = join(bed.host(1).dir, '..', 'debian');
    mkdirSync(debian);
    copyFileSync('/usr/bin/docker', join(debian, 'docker'));
  });
  beforeEach(async () => {
    await restore(bed);
    await play(bed, 'clear', debian);
  });
  afterAll(() => bed?.down());

  it("manages nodes with Debian's version", () => play(bed, 'nodes', debian));

  it("manages services with Debian's version", () => play(bed, 'services', debian));

  it('manages stacks with the newest version', () => play(bed, 'stacks', NEWEST));

  it('answers captured requests with the statuses and fields of Swarm', () => replay(bed, 'captured.jsonl'));

  it('waits until a stack is deployed, and until it is removed', () => play(bed, 'waiting', NEWEST));

  it('says why tasks and updates fail', () => play(bed, 'failures', debian));

  it('hands its login for a registry to all hosts', async ({ skip }) => {
    if (!registry.ok) skip(registry.why);
    const { start, push } = registryOf(bed, 5000, { asksLogin: true });
    await start();
    await push(1, 'app:1', 'private');
    await play(bed, 'registry', debian);
  });

  it('lets a host leave, make a swarm of its own, and join again', () => play(bed, 'membership', debian));

  it('works on both sides of a partition, and on the last host', () => play(bed, 'faults', NEWEST));
});

// These answers come from the engines, so the hosts get the Docker whose answers were captured.
it.skipIf(!available().ok)(
  'answers captured requests about containers, images and events as an engine does',
  async () => {
    const bed = await mesh('e2e-captured', 2, { oldDocker: [1, 2] });
    onTestFinished(() => bed.down());
    await replay(bed, 'captured-engine.jsonl');
  },
);
