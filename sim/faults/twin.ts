/**
 * A second machine starts with the key and a copy of the store of a running host, as clones of machine images
 * do (rule V6).
 */
import { randomBelow } from '../../protocol/base/random.ts';
import type { Host } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { startTwin } from '../mesh/twins.ts';
import { type Action, pick } from '../run/event.ts';

export const twin: Action = {
  draw: (mesh, random) => {
    const host = pick(random, mesh.hosts).name;
    const text = `10.250.${randomBelow(random, 250)}.${1 + randomBelow(random, 250)}`;
    return [{ afterMs: 0, what: 'twin', args: { host, text } }];
  },
  act: (mesh, { host: name = '', text = '' }) => {
    const host = hostNamed(mesh, name);
    // A host that has met no other host forms a mesh of its own, with or without a copy.
    if (!host?.hasJoined || host.isGone || mesh.twins.size > 0 || !knowsOthers(host))
      return `${name}: not now`;
    startTwin(mesh, host, text);
    return `${name} again at ${text}`;
  },
};

/**
 * True if the host's disk lists other hosts. Otherwise the host cannot dial anybody, and if other hosts find
 * its copy first, host and copy never meet.
 */
const knowsOthers = ({ id, disk }: Host): boolean =>
  [...disk.rows.values()].some((row) => row.kind === 'host' && row.id !== id);
