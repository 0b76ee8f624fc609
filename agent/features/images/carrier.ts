/**
 * The carrier: a child process that streams an image to or from another host. It has its own connection to
 * Docker.
 */
import type { Duplex } from 'node:stream';
import { runAsBulkChild } from '../../between/bulk/child.ts';
import { bulkLinkMethods, receivePayload, sendPayload } from '../../between/bulk/payload.ts';
import type { RpcProxy } from '../../between/bulk/remote.ts';
import { feedSession } from '../../drivers/engine/copy.ts';
import { connectDocker, type DockerTarget } from '../../drivers/engine/docker/connection.ts';
import { dockerImageMethods } from '../../drivers/engine/docker/image-data.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';
import { imageArchive } from './give.ts';
import { loadImageArchive } from './take.ts';

const COUNT_EVERY_MS = 250;

const engineAt = (target: DockerTarget) => dockerImageMethods(connectDocker(target), ENGINE_TIMING);

const methodsOf = (link: Duplex, agent: RpcProxy<{ count(bytes: number): void }>) => ({
  ...bulkLinkMethods(link),
  give: (target: DockerTarget, image: string, chains: string[]) =>
    sendPayload(link, imageArchive(engineAt(target), image, chains, new AbortController().signal)),
  async take(target: DockerTarget, image: string, id: string | null): Promise<void> {
    let countedAt = Number.NEGATIVE_INFINITY;
    // The link proves that the archive is whole, so it needs no trailer.
    await feedSession(loadImageArchive(engineAt(target), image, false, id), receivePayload(link), (bytes) => {
      if (performance.now() - countedAt < COUNT_EVERY_MS) return;
      countedAt = performance.now();
      void agent.count(bytes);
    });
  },
});
export type ImageSubprocess = ReturnType<typeof methodsOf>;

runAsBulkChild(methodsOf);
