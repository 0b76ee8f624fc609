/**
 * Generates what a deployer may upload: archives as Docker's versions and image stores save them, with and
 * without flaws.
 */
import { gzipSync, zstdCompressSync } from 'node:zlib';
import {
  sha256Digest,
  tarFile,
  tarHeader,
  tarJsonFile,
} from '../../agent/features/images/checked-archive.ts';
import { uploadedImageName } from '../../protocol/base/formats/upload-name.ts';
import { type Random, randomBelow } from '../../protocol/base/random.ts';
import { pick } from '../../sim/run/event.ts';

export const tarOf = (...files: Buffer[]): Buffer => Buffer.concat([...files, Buffer.alloc(1024)]);
const layerOf = (text: string): Buffer => tarOf(tarFile(text, Buffer.from(text)));
export const OWN_LAYER = layerOf('own');
export const FOREIGN_LAYER = layerOf('foreign');
export const FOREIGN_TAG = 'postgres:17';
/** The disk of the tests has this much room for an upload. */
export const ROOM_BYTES = 1_000_000;

interface Draft {
  /** `sent` null: the archive omits the layer */
  layers: { plain: Buffer; sent: Buffer | null }[];
  config: object;
  manifest: object;
  others: object[];
  files: Buffer[];
  id?: string;
}

export const draftOf = (...layers: Buffer[]): Draft => ({
  layers: layers.map((plain) => ({ plain, sent: plain })),
  config: {},
  manifest: {},
  others: [],
  files: [],
});

export function archiveOf(draft: Draft, stack = 'shop') {
  const layers = draft.layers.map(({ plain }) => sha256Digest(plain));
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const rootfs = { type: 'layers', diff_ids: layers };
  const config = Buffer.from(
    JSON.stringify({ architecture, os: 'linux', config: {}, rootfs, ...draft.config }),
  );
  const name = uploadedImageName('web', { stack, id: draft.id ?? sha256Digest(config) });
  const Layers = layers.map((digest) => `${digest.slice(7)}/layer.tar`);
  const manifest = { Config: 'image.json', RepoTags: [name], Layers, ...draft.manifest };
  const sent = new Map(draft.layers.map((one, at) => [Layers[at]!, one.sent]));
  const bytes = tarOf(
    ...[...sent].flatMap(([path, content]) => (content ? [tarFile(path, content)] : [])),
    tarFile('image.json', config),
    tarJsonFile('manifest.json', [manifest, ...draft.others.map((other) => ({ ...manifest, ...other }))]),
    ...draft.files,
  );
  return { name, bytes, layers };
}

const typed = (type: string, entry: Buffer): Buffer => entry.fill(type, 156, 157);
const withRecord = (record: string): Buffer =>
  tarOf(typed('x', tarFile('pax', Buffer.from(record))), tarHeader('a', 0));
const add = (draft: Draft, plain: Buffer) => draft.layers.push({ plain, sent: gzipSync(plain) });
const many = (length: number, path: string): Buffer[] =>
  Array.from({ length }, (_, at) => tarHeader(`${at}${path}`, 0));
const zeros = (bytes: number): Buffer => tarOf(tarFile('zeros', Buffer.alloc(bytes)));

export function linkTo(target: string): Buffer {
  const header = typed('1', tarHeader('link', 0));
  header.write(target, 157);
  return header;
}

type Changes = Record<string, (draft: Draft) => unknown>;

/** With these, the image is loaded all the same. */
const HARMLESS: Changes = {
  'a foreign tag': (draft) => Object.assign(draft.manifest, { RepoTags: [FOREIGN_TAG] }),
  'a parent': (draft) => Object.assign(draft.manifest, { Parent: sha256Digest(FOREIGN_LAYER) }),
  'an index': (draft) => {
    const annotations = { 'io.containerd.image.name': `docker.io/library/${FOREIGN_TAG}` };
    draft.files.push(
      tarJsonFile('index.json', { manifests: [{ annotations }] }),
      tarJsonFile('oci-layout', {}),
    );
  },
  'a path outside': (draft) => draft.files.push(tarJsonFile('../repositories', { postgres: {} })),
  'an omitted layer of its stack': (draft) => draft.layers.unshift({ plain: OWN_LAYER, sent: null }),
  'a repeated layer': (draft) => draft.layers.push(draft.layers[0]!),
};

const foreignRoot = { type: 'layers', diff_ids: [sha256Digest(FOREIGN_LAYER)] };
const FLAWS: Changes = {
  'several manifests': (draft) => draft.others.push({ RepoTags: [FOREIGN_TAG] }),
  'an omitted foreign layer': (draft) => draft.layers.unshift({ plain: FOREIGN_LAYER, sent: null }),
  'a false layer': (draft) => draft.layers.unshift({ plain: FOREIGN_LAYER, sent: OWN_LAYER }),
  'a false id': (draft) => Object.assign(draft, { id: sha256Digest(FOREIGN_LAYER) }),
  'layers under a key in capitals': (draft) => Object.assign(draft.config, { RootFS: foreignRoot }),
  'layers under a key with a long s': (draft) => Object.assign(draft.config, { 'rootf\u017f': foreignRoot }),
  'a large layer': (draft) => add(draft, zeros(ROOM_BYTES)),
  'a layer many times': (draft) => Array.from({ length: 11 }, () => add(draft, zeros(ROOM_BYTES / 10))),
  'many empty files': (draft) => add(draft, tarOf(...many(300, ''))),
  'more files than inodes': (draft) => add(draft, tarOf(...many(100, ''))),
  'hard links into a lower layer': (draft) => {
    add(draft, zeros(ROOM_BYTES / 5));
    for (let left = 5; left > 0; left--) add(draft, tarOf(linkTo('zeros')));
  },
  'many unlisted folders': (draft) => add(draft, tarOf(...many(10, '/a'.repeat(40)))),
  'a layer that is compressed twice': (draft) => add(draft, gzipSync(OWN_LAYER)),
  'a sparse file': (draft) => add(draft, withRecord('30 GNU.sparse.size=9999999999\n')),
  'an old sparse file': (draft) => add(draft, tarOf(typed('S', tarHeader('a', 0)))),
  'two sizes': (draft) => add(draft, withRecord('12 size=512\n')),
  'a folder with content': (draft) => add(draft, tarOf(typed('5', tarFile('a', OWN_LAYER)))),
  'a truncated file': (draft) => draft.files.push(tarHeader('cut', 5_000)),
};

export const KINDS = Object.keys({ ...HARMLESS, ...FLAWS });

/** Draws an archive with a harmless change, and the change `kind`. */
export function drawArchive(random: Random, kind: string) {
  const draft = draftOf();
  for (let left = randomBelow(random, 3); left >= 0; left--) {
    const plain = layerOf(`file-${randomBelow(random, 1e9)}`);
    draft.layers.push({ plain, sent: pick(random, [plain, gzipSync(plain), zstdCompressSync(plain)]) });
  }
  pick(random, Object.values(HARMLESS))(draft);
  (HARMLESS[kind] ?? FLAWS[kind])!(draft);
  return { ...archiveOf(draft), isSound: kind in HARMLESS };
}
