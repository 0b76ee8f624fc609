/** The steps of a backup, which an operator host asks of the hosts that have the data. */
import type { BackupResult } from '../../../protocol/control/duties/types/backup.ts';
import { validateBody } from '../../features/inputs/body.ts';
import { finishBackup, type OpenedRepository, openRepository } from './repository.ts';
import { type BackupContext, type BackupStep, type BackupStepOptions, backupStepShape } from './request.ts';
import type { VolumeBackupResult } from './snapshot.ts';
import { backUpStandbys } from './standbys.ts';
import { backUpVolumes } from './volumes.ts';

export interface BackupStepResults {
  open: OpenedRepository;
  volumes: VolumeBackupResult;
  standbys: VolumeBackupResult;
  finish: Omit<BackupResult, 'pauseMs'>;
}

interface Running {
  /** the start of the backup */
  at: number;
  replaced: AbortController;
  steps: Set<Promise<object>>;
  /** resolves when the steps of the backup that this one has replaced have ended */
  ready: Promise<unknown>;
}

/** The backups that have steps on this host, by their names. */
const running = new WeakMap<BackupContext, Map<string, Running>>();
const REPLACED = 'a newer backup with this name has started';

function perform(member: BackupContext, request: BackupStep, options: BackupStepOptions): Promise<object> {
  switch (request.step) {
    case 'open':
      return openRepository(member, request, options);
    case 'volumes':
      return backUpVolumes(member, request, options);
    case 'standbys':
      return backUpStandbys(member, request, options);
    case 'finish':
      return finishBackup(member, request, options);
  }
}

/**
 * Runs one step of a backup. A later backup of the same name ends an earlier one, whose host has lost the
 * duty. `body` is untrusted.
 */
export async function runBackupStep(
  member: BackupContext,
  body: unknown,
  gone: AbortSignal,
): Promise<object> {
  const request = validateBody(backupStepShape, body);
  const { name, at } = request.run;
  const backups = running.getOrInsertComputed(member, () => new Map());
  let own = backups.get(name);
  if (own && own.at > at) throw new Error(REPLACED);
  if (own?.at !== at) {
    own?.replaced.abort(new Error(REPLACED));
    const ready = Promise.allSettled(own?.steps ?? []);
    own = { at, replaced: new AbortController(), steps: new Set(), ready };
    backups.set(name, own);
  }
  const signal = AbortSignal.any([gone, own.replaced.signal, member.closing]);
  const options = { signal, owner: name, isAwaited: request.isAwaited };
  const step = own.ready.then(() => perform(member, request, options));
  own.steps.add(step);
  try {
    return await step;
  } finally {
    own.steps.delete(step);
    if (own.steps.size === 0 && backups.get(name) === own) backups.delete(name);
  }
}
