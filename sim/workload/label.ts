/** Operators set and remove labels of hosts. */
import { randomFraction } from '../../protocol/base/random.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';

export const label = commanding('label', (mesh, random) => {
  const key = pick(random, ['zone', 'disk']);
  const isSet = randomFraction(random) < 0.7;
  return {
    command: 'setHostLabels',
    host: pick(random, mesh.hosts).name,
    set: isSet ? { [key]: pick(random, ['a', 'b']) } : {},
    remove: isSet ? [] : [key],
  };
});
