/**
 * The carrier: a child process that streams the files of a volume to or from another host. It runs `tar`, and
 * makes or checks the checksum.
 */
import type { Duplex } from 'node:stream';
import { runAsBulkChild } from '../../between/bulk/child.ts';
import { bulkLinkMethods, receivePayload, sendPayload } from '../../between/bulk/payload.ts';
import type { RpcProxy } from '../../between/bulk/remote.ts';
import type { VolumeFreeze } from '../../drivers/engine/engine.ts';
import { packFiles } from './pack.ts';
import { unpackArchive } from './unpack.ts';

const methodsOf = (link: Duplex, { check, release }: RpcProxy<Pick<VolumeFreeze, 'check' | 'release'>>) => ({
  ...bulkLinkMethods(link),
  pack: (folder: string, isLoose: boolean, timeoutMs?: number) =>
    sendPayload(
      link,
      packFiles(
        folder,
        { ...(isLoose && { isLoose }), check, release },
        new AbortController().signal,
        timeoutMs,
      ),
    ),
  unpack: (folder: string, mayBePlain: boolean) => unpackArchive(receivePayload(link), folder, mayBePlain),
});
export type VolumeCarrier = ReturnType<typeof methodsOf>;

runAsBulkChild(methodsOf);
