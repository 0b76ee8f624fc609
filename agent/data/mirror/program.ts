/** The child process of a mirror. One child sends, one receives, and one without a peer applies a journal. */
import type { Duplex } from 'node:stream';
import { runAsBulkChild } from '../../between/bulk/child.ts';
import type { RpcProxy } from '../../between/bulk/remote.ts';
import { applyJournal } from './blocks/journal.ts';
import { type CatalogWriter, type MirrorReceiverOptions, receiveSyncs } from './blocks/receiver.ts';
import { MirrorSender, type MirrorSenderOptions, type SyncProgress } from './blocks/sender.ts';

/** The agent of a sender has only `progress`, and the agent of a receiver only the catalog. */
type Agent = CatalogWriter & { progress(progress: SyncProgress): void };

function methodsOf(link: Duplex, agent: RpcProxy<Agent>) {
  let sender: MirrorSender;
  return {
    open(options: MirrorSenderOptions) {
      sender = new MirrorSender(
        link,
        options,
        (progress) => void agent.progress(progress).catch(() => undefined),
      );
      return sender.open();
    },
    send: (isStill: boolean) => sender.send(isStill),
    capture: (limitMs: number) => sender.capture(limitMs),
    end: (takenAtMs: number | null) => sender.end(takenAtMs),
    receive: (options: MirrorReceiverOptions) => receiveSyncs(link, options, agent),
    applyJournal,
  };
}

export type MirrorProgram = ReturnType<typeof methodsOf>;

runAsBulkChild<Agent>(methodsOf);
