/** The images of fake hosts, which otherwise have every image. */
import type { Readable } from 'node:stream';
import type { Bed } from '../mesh.ts';

/** Lets each host have only the images that it loads from now on. Returns the growing list of these. */
export function withoutImages({ machines }: Bed): string[] {
  const loaded: string[] = [];
  for (const { member } of machines.values()) {
    const held = new Set<string>();
    const copyOf = (image: string) => ({ image, platform: 'linux', hasDigest: false, isDigestItsId: false });
    async function platforms(images: string[]) {
      return { copies: images.filter((image) => held.has(image)).map(copyOf), emulated: [] };
    }
    Object.assign(member, { images: { ...member.images, platforms, hold: () => undefined } });
    Object.assign(member.engine, {
      hasImage: async (image: string) => held.has(image),
      async loadImage(image: string, archive: Readable) {
        await archive.toArray();
        held.add(image);
        loaded.push(image);
      },
    });
  }
  return loaded;
}
