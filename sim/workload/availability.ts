/** Operators drain hosts and activate them again. */
import { randomFraction } from '../../protocol/base/random.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';

export const availability = commanding('availability', (mesh, random) => ({
  command: 'setAvailability',
  host: pick(random, mesh.hosts).name,
  availability: randomFraction(random) < 0.4 ? 'drain' : 'active',
}));
