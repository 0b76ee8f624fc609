/**
 * Opens the state of moves, Compose replacements and standbys, and resumes the work that an earlier agent has
 * left.
 */
import { join } from 'node:path';
import type { HostId } from '../../protocol/base/identity.ts';
import type { Log } from '../base/system/log.ts';
import type { Engine } from '../drivers/engine/engine.ts';
import { removeMirror } from './mirror/copies.ts';
import { removeLeftoverSnapshots } from './mirror/snapshot.ts';
import { openPartialMoveStore } from './move/partial-moves.ts';
import { type ComposeReplaceContext, openComposeJournal } from './replace-compose/journal.ts';
import { resumeComposeReplacements } from './replace-compose/replace.ts';
import { openStandbyState } from './standby/open.ts';
import { createDataLocks } from './volumes/locks.ts';

interface Opening {
  engine: Engine;
  identity: { host: HostId };
  log: Log;
  /** aborts when the agent ends */
  closing: AbortSignal;
}

export function openVolumeWorkState(parts: Opening, dataDir: string) {
  const { identity, log, closing } = parts;
  const remove = (volume: string): Promise<void> => removeMirror(parts, volume, 'move');
  const partialMoves = openPartialMoveStore(join(dataDir, 'moves.json'), identity.host, remove);
  closing.addEventListener('abort', partialMoves.close);
  const journal = openComposeJournal(join(dataDir, 'compose'), log, closing);
  return { partialMoves, journal, standby: openStandbyState(dataDir), locks: createDataLocks() };
}

export type VolumeWorkState = ReturnType<typeof openVolumeWorkState>;

/** Call this once the engine is started. */
export function resumeVolumeWork(member: ComposeReplaceContext): void {
  resumeComposeReplacements(member);
  void removeLeftoverSnapshots(member.engine);
}
