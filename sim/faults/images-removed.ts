/** Somebody removes all images of a host. Running containers go on, and new ones find no image. */

import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';

export const imagesRemoved: Action = {
  draw: (mesh, random) => [
    { afterMs: 0, what: 'images-removed', args: { host: pick(random, mesh.hosts).name } },
  ],
  act: (mesh, { host: name = '' }) => {
    hostNamed(mesh, name)?.engine.images.clear();
    return name;
  },
};
