/**
 * A deployer's archives, through the reader that rewrites them. An input is the image's name and then its
 * archive.
 */
import type { Random } from '../../../protocol/base/random.ts';
import { chance } from '../../../sim/faults/draws.ts';
import { pick } from '../../../sim/run/event.ts';
import { archiveOf, draftOf, drawArchive, KINDS, OWN_LAYER } from '../../laws/archives.ts';
import { isLoaded } from '../../laws/uploaded.ts';
import { donorsOf, mutate, mutateBytes } from '../mutate.ts';
import type { Surface } from '../surface.ts';

const SAMPLE = archiveOf(draftOf(OWN_LAYER));
const CONFIG = { rootfs: { type: 'layers', diff_ids: SAMPLE.layers } };
const MANIFEST = { Config: 'image.json', Layers: ['manifest.json'] };
const DONORS = donorsOf([CONFIG, MANIFEST]);

/** Changes a part before its digest is taken, so that the change reaches the code behind that check. */
function withValidDigests(random: Random) {
  const draft = draftOf(chance(random, 0.6) ? Buffer.from(mutateBytes(random, OWN_LAYER)) : OWN_LAYER);
  const changed = (sample: object): object => {
    const plain = (_key: string, value: unknown) => (typeof value === 'bigint' ? Number(value) : value);
    return JSON.parse(JSON.stringify([mutate(random, sample, DONORS)], plain))[0];
  };
  if (chance(random, 0.3)) draft.config = changed(CONFIG);
  if (chance(random, 0.2)) draft.manifest = changed(MANIFEST);
  return archiveOf(draft);
}

export const surface: Surface = {
  round: 100,
  make(random) {
    const { name, bytes } = chance(random, 0.6)
      ? withValidDigests(random)
      : drawArchive(random, pick(random, KINDS));
    return Buffer.concat([Buffer.from(name), chance(random, 0.4) ? mutateBytes(random, bytes) : bytes]);
  },
  open: () => ({
    give(input) {
      const { length } = SAMPLE.name;
      return isLoaded(Buffer.from(input.subarray(0, length)).toString(), [input.subarray(length)]);
    },
  }),
};
