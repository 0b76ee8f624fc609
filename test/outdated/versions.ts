/** Compares versions of npm packages and tags of images. */

interface Version {
  /** what surrounds the numbers, such as `v` or `-alpine`. Only versions of the same variant are compared. */
  variant: string;
  major: number;
  minor: number;
  patch: number;
}

/** Returns null unless the text has a full version, such as `1.2.3`, `v1.2.3` or `1.2.3-alpine`. */
export function versionOf(text: string): Version | null {
  const found = /^(v?)(\d+)\.(\d+)\.(\d+)(-.+)?$/.exec(text);
  if (!found) return null;
  const [, prefix, major, minor, patch, suffix = ''] = found;
  return { variant: prefix + suffix, major: Number(major), minor: Number(minor), patch: Number(patch) };
}

/**
 * Returns the newest release that has the same major or minor version as `pinned`, or `pinned` if none is
 * newer.
 */
export function newestOf(pinned: string, releases: readonly string[], line: 'major' | 'minor'): string {
  let newest = pinned;
  for (const release of releases) {
    if (isUpdate(newest, release, line)) newest = release;
  }
  return newest;
}

function isUpdate(from: string, to: string, line: 'major' | 'minor'): boolean {
  const old = versionOf(from);
  const next = versionOf(to);
  if (!old || !next || next.variant !== old.variant || next.major !== old.major) return false;
  if (next.minor === old.minor) return next.patch > old.patch;
  return line === 'major' && next.minor > old.minor;
}
