/**
 * The file in which a host notes the images that shoal has brought. Docker cannot add a label to an existing
 * image.
 */
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import type { ManagedImage } from '../../../protocol/reconcile/images/removal.ts';
import { writeStateFile } from '../../base/state-file.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';

const shape = z.array(
  z.object({
    id: z.string(),
    origin: z.enum(['pulled', 'built']),
    names: z.array(z.string()),
    services: z.array(z.string()),
    unneededSince: z.number().nullable(),
    heldUntil: z.number(),
  }),
);

export interface ImageLedger {
  /** by image id, in the order of arrival */
  readonly notes: Map<string, ManagedImage>;
  /**
   * Writes the notes if they have changed. Never throws, since a full disk is a reason to go on removing
   * images.
   */
  save(): void;
}

export function openImageLedger(file: string, log: Log): ImageLedger {
  let saved = read(file, log);
  const notes = new Map(saved.map((note) => [note.id, note]));
  return {
    notes,
    save() {
      const now = [...notes.values()];
      if (sameValue(now, saved)) return;
      try {
        writeStateFile(file, JSON.stringify(now), { mode: 0o600 });
        saved = now;
      } catch (error) {
        log('warn', `cannot write ${file}: ${oneLineOf(error)}`);
      }
    },
  };
}

function read(file: string, log: Log): ManagedImage[] {
  try {
    return shape.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch (error) {
    if (Object(error).code !== 'ENOENT')
      log(
        'warn',
        `${file} cannot be read, so the images that this host has now will not be cleaned up: remove old ones with docker rmi`,
      );
    return [];
  }
}
