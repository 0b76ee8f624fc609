import { text } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

/**
 * The platform of the image, such as `linux/arm64`. Docker takes it as a query parameter of the create call.
 */
export const platform = created('platform', text(100), 'platform', {
  reach: 'stack',
  requirements: (name) => [`platform:${name}`],
});
