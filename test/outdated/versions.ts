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

/** Returns the newest release of the same variant as `pinned`, or `pinned` if none is newer. */
export function newestOf(pinned: string, releases: readonly string[]): string {
  return releases.reduce((newest, release) => (isUpdate(newest, release) ? release : newest), pinned);
}

export function isUpdate(from: string, to: string): boolean {
  const old = versionOf(from);
  const next = versionOf(to);
  if (!old || !next || next.variant !== old.variant) return false;
  return (next.major - old.major || next.minor - old.minor || next.patch - old.patch) > 0;
}
