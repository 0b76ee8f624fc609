/** Compares pins with the releases in their registries. */
import { oneLineOf } from '../../agent/base/system/error-text.ts';
import type { Pin } from './pins.ts';
import { imageTags, packageReleases, type Releases } from './releases.ts';
import { isUpdate, newestOf, versionOf } from './versions.ts';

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
  const { versions, latest = '' }: Releases =
    kind === 'image'
      ? { versions: await imageTags(name, registries.images) }
      : await packageReleases(name, registries.npm);
  // Without this, an empty or stale list would pass as "nothing is newer".
  if (!versions.includes(version)) throw new Error('its registry does not list this version');
  // The project chooses the major version of Node.js, since users need it too.
  const followsNode = kind === 'node' || name === '@types/node';
  // A version above `latest` is a preview, or was published by mistake.
  const isCandidate = (release: string): boolean =>
    followsNode ? versionOf(release)?.major === versionOf(version)?.major : !isUpdate(latest, release);
  return newestOf(version, versions.filter(isCandidate));
}

/**
 * Names the packages of Node.js that are older than the newest of them. Some are published late, which no
 * update can mend.
 */
export function nodeNotes(pins: readonly Pin[]): string[] {
  const nodes = pins.filter(({ kind }) => kind === 'node');
  const versions = nodes.map(({ version }) => version);
  return nodes.flatMap(({ name, version }) => {
    const newest = newestOf(version, versions);
    return newest === version ? [] : [`note: ${name} is at ${version}, while other platforms have ${newest}`];
  });
}
