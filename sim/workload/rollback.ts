import { pick } from '../run/event.ts';
import { commanding, NAMES } from './command.ts';

/**
 * Goes back to the former version, often while an update is still under way. Tasks that already run that
 * version are to go on.
 */
export const rollback = commanding('rollback', (_mesh, random) => ({
  command: 'rollback',
  service: pick(random, NAMES),
}));
