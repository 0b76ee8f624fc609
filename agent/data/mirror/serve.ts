/** The receiving host's side of a mirror, and the call `mirror`. */

import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { list, object, oneOf, optional, text } from '../../../protocol/base/wire/shape.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { RESET_OOM_SCORE_SH } from '../../base/system/oom.ts';
import { settledWithin } from '../../base/waiting.ts';
import { type BulkChannel, openBulkChannel } from '../../between/bulk/channel.ts';
import { acceptCall, CallRefused, kindOfError, refuseCall } from '../../between/calls/opening.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Loop } from '../../loop/loop.ts';
import { volumeNameShape } from '../volumes/call-volumes.ts';
import { supportsReflinks } from './advice.ts';
import type { CatalogWriter, MirrorTarget } from './blocks/receiver.ts';
import { mirrorDataPath } from './paths.ts';
import type { MirrorProgram } from './program.ts';
import {
  catalogEntry,
  catchUpMirror,
  catchUpMirrorSoon,
  hasReaders,
  MIRROR_PROGRAM_URL,
  MIRROR_PURPOSES,
  type MirrorPurpose,
  type MirrorSession,
  type MirrorStore,
  mirrorFolder,
  openMirrorStore,
  removeFolder,
  sweepMirror,
  updateMirrorCatalog,
} from './store.ts';

export const mirrorRequestShape = object({
  volumes: list(volumeNameShape),
  purpose: oneOf(...MIRROR_PURPOSES),
  note: optional(text(10_000)),
});
export type MirrorRequest = ReturnType<typeof mirrorRequestShape>;

export interface MirrorReceiverContext {
  engine: Engine;
  loop: Pick<Loop, 'read'>;
}

export interface MirrorHooks {
  onWhole?: ((whole: { volumes: string[]; takenAtMs: number; note: string | undefined }) => void) | undefined;
  /** called before each sync and before its commit; returns the reason to refuse the sync, or null */
  whyNot?: (() => string | null) | undefined;
}

export const CANNOT_MIRROR_MESSAGE = 'cannot copy by blocks: that needs Linux on amd64 or arm64';
/** A session that was just closed takes a moment to end. */
const ENDING_MS = 5_000;

export const canMirror = (): boolean =>
  process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch);

/** Standbys have a call of their own, which checks who sends. */
export function serveMirrorCall(
  context: MirrorReceiverContext,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  if (mirrorRequestShape(request, 'request').purpose !== 'standby')
    return serveMirror(context, request, stream);
  return refuseCall(stream, 'BAD_REQUEST', 'a standby copy cannot be sent with the `mirror` call');
}

/** Takes syncs until the sender closes. */
export async function serveMirror(
  context: MirrorReceiverContext,
  request: unknown,
  stream: CallStream,
  onWhole?: MirrorHooks['onWhole'],
  whyNot?: MirrorHooks['whyNot'],
): Promise<void> {
  const wanted = mirrorRequestShape(request, 'request');
  let isAccepted = false;
  try {
    const session = await receiveMirror(context, wanted, { onWhole, whyNot }, async (catalog) => {
      await acceptCall(stream);
      isAccepted = true;
      return openBulkChannel<MirrorProgram>(stream, MIRROR_PROGRAM_URL, catalog);
    });
    await session.ended;
  } catch (error) {
    if (isAccepted) throw error;
    await refuseCall(stream, 'BUSY', firstLineOf(error), kindOfError(error));
  }
}

/** Prepares the mirrors, and lets the child that `connect` starts receive into them. */
export async function receiveMirror(
  { engine, loop }: MirrorReceiverContext,
  request: MirrorRequest,
  hooks: MirrorHooks,
  connect: (catalog: CatalogWriter) => Promise<BulkChannel<MirrorProgram>>,
): Promise<MirrorSession> {
  const { volumes, purpose } = request;
  const host = loop.read((state) => hostName(state, state.self));
  if (!canMirror()) throw new CallRefused('BUSY', `${host} ${CANNOT_MIRROR_MESSAGE}`, 'no-mirror');
  if (volumes.length === 0 || new Set(volumes).size < volumes.length)
    throw new Error('name each volume once');
  const store = await openMirrorStore(engine);
  const homes = volumes.map((volume) => mirrorFolder(store, volume, purpose));
  const over = new AbortController();
  const { promise: ended, resolve: markEnded } = Promise.withResolvers<void>();
  const session: MirrorSession = { close: () => over.abort(), ended };
  const newest = (volume: string): number | null =>
    catalogEntry(store, volume, purpose)?.copies.at(-1)?.number ?? null;

  async function finish(): Promise<void> {
    over.abort();
    for (const volume of volumes) await sweepMirror(store, volume, purpose, true);
    for (const home of homes) store.sessions.delete(home);
    markEnded();
  }

  await store.inTurn(async () => {
    for (const volume of volumes) await prepare(store, volume, request);
    for (const home of homes) store.sessions.set(home, session);
  });
  try {
    const targets: MirrorTarget[] = volumes.map((volume, at) => ({
      volume,
      home: homes[at]!,
      number: newest(volume),
    }));
    for (const target of targets)
      if (target.number === null && (await seedMirror(engine, store, target.volume, purpose)))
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

async function prepare(store: MirrorStore, volume: string, { purpose }: MirrorRequest): Promise<void> {
  const home = mirrorFolder(store, volume, purpose);
  const former = store.sessions.get(home);
  // A sender that connects again has lost its earlier connection, which this host may not have noticed.
  if (purpose === 'move' || purpose === 'standby') former?.close();
  if (former && !(await settledWithin(former.ended, ENDING_MS, { ref: false })))
    throw new Error(`another copy of ${volume} has not finished yet: try again`);
  await catchUpMirror(store, volume, purpose);
  await updateMirrorCatalog(store, [volume], purpose, () => ({}));
  if (existsSync(mirrorDataPath(home))) return;
  await removeFolder(home);
  mkdirSync(dirname(home), { recursive: true });
  // Only the agent may reach the files, which may be devices or setuid programs (rule M8).
  mkdirSync(mirrorDataPath(home), { recursive: true, mode: 0o700 });
}

function catalogOf(
  store: MirrorStore,
  { volumes, purpose, note }: MirrorRequest,
  hooks: MirrorHooks,
  over: AbortSignal,
): CatalogWriter {
  function expectAccepted(): void {
    const why = over.aborted ? 'the copy was stopped' : hooks.whyNot?.();
    if (why) throw new Error(why);
  }
  function expectUnread(): void {
    const read = volumes.find((volume) => hasReaders(store, volume, purpose));
    if (read !== undefined) throw new Error(`the last copy of ${read} is still being read: try again later`);
  }
  return {
    async begin() {
      expectAccepted();
      if (purpose === 'standby') return;
      expectUnread();
      if (volumes.some((volume) => catalogEntry(store, volume, purpose)?.copies.length))
        await updateMirrorCatalog(store, volumes, purpose, () => ({ copies: [] }));
      // A reader may have come while the record was written.
      expectUnread();
    },
    async commit(takenAtMs) {
      expectAccepted();
      await updateMirrorCatalog(store, volumes, purpose, ({ copies }) => ({
        copies: [...copies, { number: (copies.at(-1)?.number ?? 0) + 1, takenAtMs, note }],
        together: volumes,
      }));
      if (purpose === 'standby') catchUpMirrorSoon(store, volumes[0]!, purpose);
      hooks.onWhole?.({ volumes, takenAtMs, note });
    },
  };
}

/** No sync would remove a socket, since syncs do not see any. */
const REFLINK = 'cp -aT --reflink=always "$1" "$2" 2>/dev/null; find "$2" -type s -delete';

/**
 * Fills an empty mirror with reflinks of the files that this host has of the volume: the volume itself, or
 * else its standby. The reflinks take no room and need not be sent. Errors are ignored, since the first sync
 * compares every block. Returns true if the mirror may now have reflinks.
 */
async function seedMirror(
  engine: Engine,
  store: MirrorStore,
  volume: string,
  purpose: MirrorPurpose,
): Promise<boolean> {
  const folder = mirrorDataPath(mirrorFolder(store, volume, purpose));
  if (purpose === 'standby' || !supportsReflinks(folder)) return false;
  if (readdirSync(folder).length > 0) return false;
  let from: string | null = mirrorDataPath(mirrorFolder(store, volume, 'standby'));
  if ((await engine.volumes([volume], false)).length > 0)
    from = await engine.volumeFolder(volume).catch(() => null);
  if (from === null || !existsSync(from)) return false;
  await new Promise((resolve) =>
    execFile('sh', ['-c', `${RESET_OOM_SCORE_SH}; ${REFLINK}`, 'sh', `${from}/.`, folder], resolve),
  );
  return true;
}
