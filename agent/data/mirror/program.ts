/** The child process of a mirror. One child sends, one receives, and one without a peer applies a journal. */
import type { Duplex } from 'node:stream';
import { serveChannel } from '../../between/bulk/child.ts';
import type { Remote } from '../../between/bulk/remote.ts';
import { applyJournal } from './blocks/journal.ts';
import { type Catalog, type ReceiverOptions, receive } from './blocks/receiver.ts';
import { type Progress, Sender, type SenderOptions } from './blocks/sender.ts';

/** The agent of a sender has only `progress`, and the agent of a receiver only the catalog. */
type Agent = Catalog & { progress(progress: Progress): void };

function methodsOf(link: Duplex, agent: Remote<Agent>) {
  let sender: Sender;
  return {
    open(options: SenderOptions) {
      sender = new Sender(link, options, (progress) => void agent.progress(progress).catch(() => undefined));
      return sender.open();
    },
    send: (isStill: boolean) => sender.send(isStill),
    capture: (limitMs: number) => sender.capture(limitMs),
    end: (takenAtMs: number | null) => sender.end(takenAtMs),
    receive: (options: ReceiverOptions) => receive(link, options, agent),
    applyJournal,
  };
}

export type Program = ReturnType<typeof methodsOf>;

serveChannel<Agent>(methodsOf);
