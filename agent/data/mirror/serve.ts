/** The receiving host's side of a mirror, and the call `mirror`. */

import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { list, object, oneOf, optional, text } from '../../../protocol/base/wire/shape.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { settledWithin } from '../../base/waiting.ts';
import { type Channel, openChannel } from '../../between/bulk/channel.ts';
import { accept, CallRefused, kindOfError, refuse } from '../../between/calls/opening.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Loop } from '../../loop/loop.ts';
import { volumeName } from '../volumes/call-volumes.ts';
import type { Catalog, Target } from './blocks/receiver.ts';
import { dataIn } from './home.ts';
import type { Program } from './program.ts';
import { seed } from './seed.ts';
import {
  catchUp,
  catchUpSoon,
  homeOf,
  isRead,
  openStore,
  PROGRAM,
  PURPOSES,
  record,
  removeFolder,
  type Session,
  type Store,
  storedOf,
  sweep,
} from './store.ts';

export const mirrorRequest = object({
  volumes: list(volumeName),
  purpose: oneOf(...PURPOSES),
  note: optional(text(10_000)),
});
export type MirrorRequest = ReturnType<typeof mirrorRequest>;

export interface Receiving {
  engine: Engine;
  loop: Pick<Loop, 'read'>;
}

export interface Hooks {
  onWhole?: ((whole: { volumes: string[]; takenAtMs: number; note: string | undefined }) => void) | undefined;
  /** called before each sync and before its commit; returns the reason to refuse the sync, or null */
  whyNot?: (() => string | null) | undefined;
}

/** Other hosts look for this exact text in a refusal. */
export const UNABLE = 'cannot copy by blocks: that needs Linux on amd64 or arm64, and the package koffi';
/** A session that was just closed takes a moment to end. */
const ENDING_MS = 5_000;

export async function isAble(): Promise<boolean> {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch)) return false;
  return import('koffi').then(
    () => true,
    () => false,
  );
}

/** Standbys have a call of their own, which checks who sends. */
export function serveMirrorCall(context: Receiving, request: unknown, stream: CallStream): Promise<void> {
  if (mirrorRequest(request, 'request').purpose !== 'standby') return serveMirror(context, request, stream);
  return refuse(stream, 'BAD_REQUEST', 'a standby copy cannot be sent with the `mirror` call');
}

/** Takes syncs until the sender closes. */
export async function serveMirror(
  context: Receiving,
  request: unknown,
  stream: CallStream,
  onWhole?: Hooks['onWhole'],
  whyNot?: Hooks['whyNot'],
): Promise<void> {
  const wanted = mirrorRequest(request, 'request');
  let isAccepted = false;
  try {
    const session = await receiveMirror(context, wanted, { onWhole, whyNot }, async (catalog) => {
      await accept(stream);
      isAccepted = true;
      return openChannel<Program>(stream, PROGRAM, catalog);
    });
    await session.ended;
  } catch (error) {
    if (isAccepted) throw error;
    await refuse(stream, 'BUSY', firstLineOf(error), kindOfError(error));
  }
}

/** Prepares the mirrors, and lets the child that `connect` starts receive into them. */
export async function receiveMirror(
  { engine, loop }: Receiving,
  request: MirrorRequest,
  hooks: Hooks,
  connect: (catalog: Catalog) => Promise<Channel<Program>>,
): Promise<Session> {
  const { volumes, purpose } = request;
  const host = loop.read((state) => hostName(state, state.self));
  if (!(await isAble())) throw new CallRefused('BUSY', `${host} ${UNABLE}`, 'no-mirror');
  if (volumes.length === 0 || new Set(volumes).size < volumes.length)
    throw new Error('name each volume once');
  const store = await openStore(engine);
  const homes = volumes.map((volume) => homeOf(store, volume, purpose));
  const over = new AbortController();
  const { promise: ended, resolve: markEnded } = Promise.withResolvers<void>();
  const session: Session = { close: () => over.abort(), ended };
  const newest = (volume: string): number | null =>
    storedOf(store, volume, purpose)?.copies.at(-1)?.number ?? null;

  async function finish(): Promise<void> {
    over.abort();
    for (const volume of volumes) await sweep(store, volume, purpose, true);
    for (const home of homes) store.sessions.delete(home);
    markEnded();
  }

  await store.inTurn(async () => {
    for (const volume of volumes) await prepare(store, volume, request);
    for (const home of homes) store.sessions.set(home, session);
  });
  try {
    const targets: Target[] = volumes.map((volume, at) => ({
      volume,
      home: homes[at]!,
      number: newest(volume),
    }));
    for (const target of targets)
      if (target.number === null && (await seed(engine, store, target.volume, purpose)))
        target.needsAllRoom = purpose === 'move';
    const channel = await connect(catalogOf(store, request, hooks, over.signal));
    over.signal.addEventListener('abort', () => channel.close(), { once: true });
    if (over.signal.aborted) channel.close();
    void channel.ended.then(finish);
    // The tar of a backup may be written to the same disk, which must not fill up under the running tasks.
    const roomFactor = purpose === 'export' ? 2 : 1;
    // The receiver tells the sender of its failures, and the sender closes.
    channel.child
      .receive({ targets, hasJournal: purpose === 'standby', roomFactor, host })
      .catch(session.close);
    return session;
  } catch (error) {
    await finish();
    throw error;
  }
}

async function prepare(store: Store, volume: string, { purpose }: MirrorRequest): Promise<void> {
  const home = homeOf(store, volume, purpose);
  const former = store.sessions.get(home);
  // A sender that connects again has lost its earlier connection, which this host may not have noticed.
  if (purpose === 'move' || purpose === 'standby') former?.close();
  if (former && !(await settledWithin(former.ended, ENDING_MS, { ref: false })))
    throw new Error(`another copy of ${volume} has not finished yet: try again`);
  await catchUp(store, volume, purpose);
  await record(store, [volume], purpose, () => ({}));
  if (existsSync(dataIn(home))) return;
  await removeFolder(home);
  mkdirSync(dirname(home), { recursive: true });
  // Only the agent may reach the files, which may be devices or setuid programs (rule M8).
  mkdirSync(dataIn(home), { recursive: true, mode: 0o700 });
}

function catalogOf(
  store: Store,
  { volumes, purpose, note }: MirrorRequest,
  hooks: Hooks,
  over: AbortSignal,
): Catalog {
  function expectAccepted(): void {
    const why = over.aborted ? 'the copy was stopped' : hooks.whyNot?.();
    if (why) throw new Error(why);
  }
  function expectUnread(): void {
    const read = volumes.find((volume) => isRead(store, volume, purpose));
    if (read !== undefined) throw new Error(`the last copy of ${read} is still being read: try again later`);
  }
  return {
    async begin() {
      expectAccepted();
      if (purpose === 'standby') return;
      expectUnread();
      if (volumes.some((volume) => storedOf(store, volume, purpose)?.copies.length))
        await record(store, volumes, purpose, () => ({ copies: [] }));
      // A reader may have come while the record was written.
      expectUnread();
    },
    async commit(takenAtMs) {
      expectAccepted();
      await record(store, volumes, purpose, ({ copies }) => ({
        copies: [...copies, { number: (copies.at(-1)?.number ?? 0) + 1, takenAtMs, note }],
        together: volumes,
      }));
      if (purpose === 'standby') catchUpSoon(store, volumes[0]!, purpose);
      hooks.onWhole?.({ volumes, takenAtMs, note });
    },
  };
}
