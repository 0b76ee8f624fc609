/**
 * Keeps the site that `init` or `join` was given, so that this host's very first record names it (rule T13).
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { HOST_SITE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { SITE_NAME_PATTERN } from '../../../protocol/base/formats/site-name.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import type { Settings } from '../../base/settings.ts';

const pathOf = (dataDir: string): string => join(dataDir, 'site');

/** Forgets the site of an earlier membership. */
export function resetSite(dataDir: string, site?: string): void {
  if (site === undefined) rmSync(pathOf(dataDir), { force: true });
  else writePrivateFile(pathOf(dataDir), `${site}\n`);
}

/** Returns the labels of this host's record. A damaged file counts as none. */
export function ownHostLabels({
  dataDir,
  labels,
}: Pick<Settings, 'dataDir' | 'labels'>): Record<string, string> {
  const site = existsSync(pathOf(dataDir)) ? readFileSync(pathOf(dataDir), 'utf8').trim() : '';
  return SITE_NAME_PATTERN.test(site) ? { ...labels, [HOST_SITE_LABEL]: site } : labels;
}
