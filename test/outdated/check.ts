/** Compares pins with the releases in their registries. */
import { oneLineOf } from '../../agent/base/system/error-text.ts';
import type { Pin } from './pins.ts';
import { imageTags, packageVersions } from './releases.ts';
import { newestOf, versionOf } from './versions.ts';

export interface Registries {
  npm: string;
  /** a mirror that is asked for all images, in place of their own registries */
  images?: string;
}

/** Returns one line if the pin is behind or cannot be checked, and null if it is current. */
export async function problemOf(pin: Pin, registries: Registries): Promise<string | null> {
  const subject = `${pin.file}: ${pin.name} ${pin.version}`;
  try {
    const newest = await newestRelease(pin, registries);
    return newest === pin.version ? null : `${subject} is behind: update it to ${newest}`;
  } catch (error) {
    return `${subject} cannot be checked: ${oneLineOf(error)}`;
  }
}

async function newestRelease({ kind, name, version }: Pin, registries: Registries): Promise<string> {
  if (versionOf(version) === null) throw new Error('pin a full version, such as 1.2.3');
  const releases =
    kind === 'image' ? await imageTags(name, registries.images) : await packageVersions(name, registries.npm);
  // Without this, an empty or stale list would pass as "nothing is newer".
  if (!releases.includes(version)) throw new Error('its registry does not list this version');
  // Node.js has no branch for a minor version, so its security fixes may come with a new one.
  return newestOf(version, releases, kind === 'node' ? 'major' : 'minor');
}

/**
 * Names the packages of Node.js that are older than the newest of them. Some are published late, which no
 * update can mend.
 */
export function nodeNotes(pins: readonly Pin[]): string[] {
  const nodes = pins.filter(({ kind }) => kind === 'node');
  const versions = nodes.map(({ version }) => version);
  return nodes.flatMap(({ name, version }) => {
    const newest = newestOf(version, versions, 'major');
    return newest === version ? [] : [`note: ${name} is at ${version}, while other platforms have ${newest}`];
  });
}
