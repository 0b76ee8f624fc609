/** The journal of the replacements of Compose projects, which outlives the agent (rule D17). */

import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { DeployedService } from '../../../protocol/base/contract/results.ts';
import type { MeshId } from '../../../protocol/base/identity.ts';
import type { WaitLimits } from '../../../protocol/base/wait/waiting.ts';
import type { ComposeContainer } from '../../../protocol/model/volumes/compose-project.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import type { PlatformsContext } from '../../features/gather/platforms.ts';
import type { ImagePullContext } from '../../features/images/prepare.ts';
import type { Core } from '../../loop/core.ts';
import type { DataLocks } from '../volumes/locks.ts';
import type { TaskWaitContext } from './watch.ts';

/** A replacement that is under way, with all that is needed to finish it or to undo it. */
export interface ComposeJournalEntry {
  stack: string;
  /** the containers as they were before the first change */
  containers: ComposeContainer[];
  /** ids of the containers whose stop was asked for last */
  stopping: string[];
  limits: WaitLimits;
  /** the deployed services; null before the deploy, and once the replacement is being undone */
  wanted: DeployedService[] | null;
}

interface Journal {
  entries(): ComposeJournalEntry[];
  write(entry: ComposeJournalEntry): void;
  remove(stack: string): void;
}

export type ComposeReplaceContext = Core &
  PlatformsContext &
  ImagePullContext &
  TaskWaitContext & {
    identity: { mesh: MeshId };
    journal: Journal;
    locks: Pick<DataLocks, 'replaced'>;
    log: Log;
  };

/** Once `closing` has aborted, the journal belongs to the next agent. */
export function openComposeJournal(folder: string, log: Log, closing: AbortSignal): Journal {
  const read = (file: string): ComposeJournalEntry[] => {
    try {
      return [JSON.parse(readFileSync(join(folder, file), 'utf8'))];
    } catch (error) {
      log(
        'error',
        `cannot read ${join(folder, file)}, so check the state of the Compose project that was being replaced: ${firstLineOf(error)}`,
      );
      return [];
    }
  };
  function fileOf(stack: string): string {
    if (!closing.aborted) return join(folder, `${stack}.json`);
    throw new Error('the agent is shutting down, and will resume the replacement at its next start');
  }
  return {
    entries: () =>
      (existsSync(folder) ? readdirSync(folder) : []).filter((file) => file.endsWith('.json')).flatMap(read),
    write: (entry) => writePrivateFile(fileOf(entry.stack), JSON.stringify(entry)),
    remove: (stack) => rmSync(fileOf(stack), { force: true }),
  };
}
