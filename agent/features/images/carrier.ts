/** The carrier: a child process that streams an image to or from another host. It has its own connection to Docker. */
import type { Duplex } from 'node:stream';
import { serveChannel } from '../../between/bulk/child.ts';
import { linkMethods, receivePayload, sendPayload } from '../../between/bulk/payload.ts';
import type { Remote } from '../../between/bulk/remote.ts';
import { feed } from '../../drivers/engine/copy.ts';
import { connectDocker, type DockerTarget } from '../../drivers/engine/docker/connection.ts';
import { imageData } from '../../drivers/engine/docker/image-data.ts';
import { TIMING } from '../../drivers/engine/timing.ts';
import { imageArchive } from './give.ts';
import { takeImage } from './take.ts';

const COUNT_EVERY_MS = 250;

const engineAt = (target: DockerTarget) => imageData(connectDocker(target), TIMING);

const methodsOf = (link: Duplex, agent: Remote<{ count(bytes: number): void }>) => ({
  ...linkMethods(link),
  give: (target: DockerTarget, image: string, chains: string[]) =>
    sendPayload(link, imageArchive(engineAt(target), image, chains, new AbortController().signal)),
  async take(target: DockerTarget, image: string, id: string | null): Promise<void> {
    let countedAt = Number.NEGATIVE_INFINITY;
    // The link proves that the archive is whole, so it needs no trailer.
    await feed(takeImage(engineAt(target), image, false, id), receivePayload(link), (bytes) => {
      if (performance.now() - countedAt < COUNT_EVERY_MS) return;
      countedAt = performance.now();
      void agent.count(bytes);
    });
  },
});
export type ImageCarrier = ReturnType<typeof methodsOf>;

serveChannel(methodsOf);
