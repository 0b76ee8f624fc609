/** Tells what a restore has left undone. */
import type { Restored } from '../contract/restore.ts';

export const isMissing = ({ action, error, waits }: Restored): boolean =>
  action === 'impossible' || error !== null || waits !== null;
