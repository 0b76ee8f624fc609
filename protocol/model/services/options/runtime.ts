import { text } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const runtime = created('HostConfig.Runtime', text(200), 'runtime', {
  requirements: (name) => [`runtime:${name}`],
});
