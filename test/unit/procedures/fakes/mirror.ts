/**
 * The child process of a mirror, within the test's process. It sends whole files; test/engine/mirror has the
 * real one.
 */
import { EventEmitter } from 'node:events';
import { Duplex } from 'node:stream';
import {
  createRpcEndpoint,
  type RpcEndpoint,
  type RpcMessage,
  type RpcProxy,
} from '../../../../agent/between/bulk/remote.ts';
import type { CatalogWriter, MirrorReceiverOptions } from '../../../../agent/data/mirror/blocks/receiver.ts';
import type { MirrorSenderOptions, SyncProgress } from '../../../../agent/data/mirror/blocks/sender.ts';
import { mirrorDataPath, mirrorJournalFile } from '../../../../agent/data/mirror/paths.ts';
import type { MirrorProgram } from '../../../../agent/data/mirror/program.ts';
import { type Files, firstHalf, readFiles, writeFiles } from './files.ts';
import { ask, type Life, later } from './life.ts';

type Agent = RpcProxy<CatalogWriter & { progress(progress: SyncProgress): void }>;
interface Receiver {
  take(all: Files[], takenAtMs: number | null): Promise<void>;
}
type Write = (folder: string, files: Files) => Promise<void>;

/** No process has such an id, so the signals for a child's group reach none. */
const PID = 2 ** 30;

function receiver(options: MirrorReceiverOptions, catalog: Agent, write: Write): Receiver {
  return {
    async take(all, takenAtMs) {
      await catalog.begin();
      for (const [at, { home, number }] of options.targets.entries())
        if (!options.hasJournal || number === null) await write(mirrorDataPath(home), all[at]!);
        else if (takenAtMs !== null) writeFiles(mirrorJournalFile(home, number + 1), all[at]!);
      if (takenAtMs === null) return;
      await catalog.commit(takenAtMs);
      for (const target of options.targets) target.number = (target.number ?? 0) + 1;
    },
  };
}

function program(life: Life, agent: Agent, peer: RpcProxy<Receiver>, write: Write) {
  const receiving = Promise.withResolvers<Receiver>();
  let [folders, all, bytes]: [string[], Files[], number] = [[], [], 0];
  const read = (): Promise<boolean> =>
    ask(life, () => {
      all = folders.map(readFiles);
      return true;
    });
  const methods: Record<keyof MirrorProgram, unknown> = {
    open(options: MirrorSenderOptions) {
      folders = options.folders;
      return 1;
    },
    send: read,
    capture: read,
    async end(takenAtMs: number | null) {
      await agent.progress({ bytes: ++bytes, doneBytes: 1, totalBytes: 1 });
      await peer.take(all, takenAtMs);
      return bytes;
    },
    receive: (options: MirrorReceiverOptions) => receiving.resolve(receiver(options, agent, write)),
    applyJournal: (home: string, number: number) =>
      write(mirrorDataPath(home), readFiles(mirrorJournalFile(home, number))),
  };
  return { methods, receiving: receiving.promise };
}

interface End {
  link: RpcEndpoint<Receiver>;
  send(message: RpcMessage): void;
}

/** The child behind each socket that an agent holds. */
const ends = new WeakMap<object, End>();

export function forkMirror(life: Life, _program: URL, { stdio }: { stdio: unknown[] }): object {
  const child = Object.assign(new EventEmitter(), { pid: PID, connected: true });
  const pass = (run: () => void): void => later(life, 1, () => child.connected && run());
  const write: Write = async (folder, files) => {
    await ask(life, () => child.connected && writeFiles(folder, firstHalf(files)), 'copy half of a volume');
    await ask(life, () => child.connected && writeFiles(folder, files));
  };
  const socket = new Duplex({
    objectMode: true,
    read: () => undefined,
    write(bytes, _, done) {
      pass(() => end.link.receive(JSON.parse(Buffer.from(bytes).toString())));
      done();
    },
  });
  const [own, receiving] = [Promise.withResolvers<object>(), Promise.withResolvers<object>()];
  const agent = createRpcEndpoint<Agent>(
    (message) => pass(() => child.emit('message', message)),
    own.promise,
  );
  const end: End = {
    link: createRpcEndpoint((message) => pass(() => end.send(message)), receiving.promise),
    send: (message) => socket.push(Buffer.from(JSON.stringify(message))),
  };
  const made = program(life, agent.remote, end.link.remote, write);
  own.resolve(made.methods);
  receiving.resolve(made.receiving);
  ends.set(socket, end);
  const other = ends.get(Object(stdio[4]));
  if (other) [other.send, end.send] = [end.link.receive, other.link.receive];
  return Object.assign(child, {
    stdio: [null, null, null, null, socket],
    send: (message: RpcMessage | object) => 'id' in message && pass(() => agent.receive(message)),
    disconnect() {
      child.connected = false;
      later(life, 2, () => child.emit('exit', 0));
    },
  });
}
