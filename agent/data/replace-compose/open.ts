/** Opens the engine connection and the journal for replacing Compose projects. The journal outlives the agent (rule D17). */

import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Wanted } from '../../../protocol/contract/results.ts';
import type { ComposeContainer } from '../../../protocol/data/volumes/compose-project.ts';
import type { WaitLimits } from '../../../protocol/shared/waiting.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import type { Settings } from '../../base/settings.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { type Connection, connectDocker } from '../../drivers/engine/docker/connection.ts';
import { readEngineUrl } from '../../drivers/engine/url.ts';

/** A replacement that is under way, with all that is needed to finish it or to undo it. */
export interface Entry {
  stack: string;
  /** the containers as they were before the first change */
  containers: ComposeContainer[];
  /** ids of the containers whose stop was asked for last */
  stopping: string[];
  limits: WaitLimits;
  /** the deployed services; null before the deploy, and once the replacement is being undone */
  wanted: Wanted[] | null;
}

export interface ComposeHost {
  /** null: the engine is not Docker */
  docker: Connection | null;
  log: Log;
  /** aborts when the agent ends */
  closing: AbortSignal;
  /** stacks with a replacement under way */
  busy: Set<string>;
  journal: { entries(): Entry[]; write(entry: Entry): void; remove(stack: string): void };
  close(): void;
}

export function openCompose({ engine, dataDir }: Settings, log: Log): ComposeHost {
  const address = readEngineUrl(engine);
  const docker = address.kind === 'docker' ? connectDocker(address.target) : null;
  const closing = new AbortController();
  const folder = join(dataDir, 'compose');
  const read = (file: string): Entry[] => {
    try {
      return [JSON.parse(readFileSync(join(folder, file), 'utf8'))];
    } catch (error) {
      log('error', `cannot read ${join(folder, file)}, so check that Compose project: ${firstLineOf(error)}`);
      return [];
    }
  };
  return {
    ...{ docker, log, closing: closing.signal, busy: new Set() },
    journal: {
      entries: () =>
        (existsSync(folder) ? readdirSync(folder) : [])
          .filter((file) => file.endsWith('.json'))
          .flatMap(read),
      write(entry) {
        closing.signal.throwIfAborted();
        writePrivateFile(join(folder, `${entry.stack}.json`), JSON.stringify(entry));
      },
      remove(stack) {
        closing.signal.throwIfAborted();
        rmSync(join(folder, `${stack}.json`), { force: true });
      },
    },
    close() {
      closing.abort(new Error('the agent is ending, and goes on with the replacement at its next start'));
      docker?.close();
    },
  };
}
