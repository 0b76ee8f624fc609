/**
 * The carrier: a child process that streams the files of a container to or from another host. It has its own
 * connection to Docker.
 */
import type { Duplex } from 'node:stream';
import { runAsBulkChild } from '../../between/bulk/child.ts';
import { bulkLinkMethods, receivePayload, sendPayload } from '../../between/bulk/payload.ts';
import { type ContainerCopyOptions, feedSession, readSessionOutput } from '../../drivers/engine/copy.ts';
import { connectDocker, type DockerTarget } from '../../drivers/engine/docker/connection.ts';
import { dockerCopy } from '../../drivers/engine/docker/copy.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';

const open = (target: DockerTarget, id: string, options: ContainerCopyOptions) =>
  dockerCopy(connectDocker(target), id, options, ENGINE_TIMING.callMs);

const methodsOf = (link: Duplex) => ({
  ...bulkLinkMethods(link),
  read: async (target: DockerTarget, id: string, path: string) =>
    sendPayload(link, readSessionOutput(await open(target, id, { action: 'read', path }))),
  write: async (target: DockerTarget, id: string, path: string) =>
    feedSession(await open(target, id, { action: 'write', path }), receivePayload(link)),
});
export type CopySubprocess = ReturnType<typeof methodsOf>;

runAsBulkChild(methodsOf);
