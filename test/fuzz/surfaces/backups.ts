/**
 * Backups, most of them with a valid checksum, through the command's reader, the agent's restore and the
 * core's steps.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ApiError } from '../../../agent/base/api-error.ts';
import { backupText, readForRestore } from '../../../cli/actions/backup/file.ts';
import { CommandError } from '../../../cli/base/failure.ts';
import type { StateBackup } from '../../../protocol/base/contract/backup.ts';
import type { Random } from '../../../protocol/base/random.ts';
import { chance } from '../../../sim/faults/draws.ts';
import { pick } from '../../../sim/run/event.ts';
import { examine, openHost } from '../host.ts';
import { donorsOf, mutate, mutateBytes } from '../mutate.ts';
import { restore, routesOf } from '../routes.ts';
import { makeFolder, refused, type Surface } from '../surface.ts';

const LISTS = ['services', 'hosts', 'volumes', 'files', 'networks', 'objects'] as const;
const stored = (release: string): StateBackup =>
  JSON.parse(readFileSync(join(import.meta.dirname, '../../cli/stored', release, 'backup.json'), 'utf8'))
    .backup;
const { data: today } = await routesOf(openHost()).routes.call('GET /backup', { query: { keys: 'true' } });

/** Each sample has one item of a backup, which keeps a restore short. */
const SAMPLES = [today, stored('0.1.0'), stored('0.2')].flatMap(({ mesh, host, at, shoal, ...lists }) =>
  LISTS.flatMap((key) =>
    (lists[key] ?? []).map((item) => ({
      head: { mesh, host, at, shoal, services: [], hosts: [] },
      key,
      item,
    })),
  ),
);
const DONORS = donorsOf(SAMPLES.map(({ item }) => item));

function make(random: Random): Uint8Array {
  const { head, key, item } = pick(random, SAMPLES);
  const backup = { ...head, [key]: [mutate(random, item, DONORS)] };
  const bytes = Buffer.from(
    backupText((chance(random, 0.1) ? mutate(random, backup, DONORS) : backup) as StateBackup),
  );
  return chance(random, 0.05) ? mutateBytes(random, bytes) : bytes;
}

export const surface: Surface = {
  round: 100,
  make,
  open() {
    const folder = makeFolder();
    const path = join(folder, 'backup.json');
    const host = openHost();
    return {
      async give(input) {
        writeFileSync(path, input);
        try {
          const data = await restore(host, readForRestore(path));
          return data.every(({ error }) => error === null || refused(error));
        } catch (error) {
          if (error instanceof ApiError || error instanceof CommandError) return refused(error.message);
          throw error;
        }
      },
      finish: () => examine(host),
      close: () => rmSync(folder, { recursive: true }),
    };
  },
};
