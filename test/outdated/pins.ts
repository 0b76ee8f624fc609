/** Reads the pinned programs and libraries from the places that pin them. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { RESTIC_IMAGE } from '../../protocol/base/formats/backups.ts';
import { DEFAULT_PROXY_IMAGE } from '../../protocol/base/formats/domains.ts';
import { versionOf } from './versions.ts';

export interface Pin {
  kind: 'library' | 'node' | 'image';
  /** the name in its registry */
  name: string;
  version: string;
  /** the file to change */
  file: string;
}

const GROUPS = ['dependencies', 'devDependencies', 'optionalDependencies'];
const NODE_PACKAGE = /^node-(bin-)?(linux|darwin)-/;
const ALIAS = /^npm:(.+)@([^@]+)$/;

export function pinsIn(root: string): Pin[] {
  const read = (file: string): string => readFileSync(join(root, file), 'utf8');
  const workspaces: string[] = JSON.parse(read('package.json')).workspaces;
  const manifests = [
    'package.json',
    'site/package.json',
    ...workspaces.map((folder) => `${folder}/package.json`),
  ];
  const examples = globSync('examples/*/compose.yml', { cwd: root }).sort();
  return [
    ...manifests.flatMap((file) => packagePins(read(file), file)),
    imagePin(DEFAULT_PROXY_IMAGE, 'protocol/base/formats/domains.ts'),
    imagePin(RESTIC_IMAGE, 'protocol/base/formats/backups.ts'),
    ...examples.flatMap((file) => examplePins(read(file), file)),
  ];
}

function packagePins(text: string, file: string): Pin[] {
  const manifest = JSON.parse(text);
  const entries = GROUPS.flatMap((group) => Object.entries<string>(manifest[group] ?? {}));
  return entries.map(([key, value]) => {
    const [, name = key, version = value] = ALIAS.exec(value) ?? [];
    return { kind: NODE_PACKAGE.test(name) ? 'node' : 'library', name, version, file };
  });
}

function imagePin(image: string, file: string): Pin {
  const [, name = image, version = ''] = /^(.+):([^:/]+)$/.exec(image) ?? [];
  return { kind: 'image', name, version, file };
}

/** A tag without a full version, such as `postgres:15`, gets its patches by itself and is left out. */
function examplePins(text: string, file: string): Pin[] {
  const services: Record<string, { image?: string }> = parse(text, { merge: true }).services;
  const images = new Set(Object.values(services).flatMap(({ image }) => image ?? []));
  const pins = [...images].map((image) => imagePin(image, file));
  return pins.filter(({ version }) => versionOf(version) !== null);
}
