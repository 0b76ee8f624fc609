import { randomBelow } from '../../protocol/base/random.ts';
import { pick } from '../run/event.ts';
import { commanding, NAMES } from './command.ts';

export const scale = commanding('scale', (_mesh, random) => ({
  command: 'scale',
  service: pick(random, NAMES),
  replicas: randomBelow(random, 8),
}));
