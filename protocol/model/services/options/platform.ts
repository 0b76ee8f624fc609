import { text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

/**
 * The platform of the image, such as `linux/arm64`. Docker takes it as a query parameter of the create call.
 */
export const platformOption = createLabelOption('platform', text(100), 'platform', {
  reach: 'stack',
  requirements: (name) => [`platform:${name}`],
});
