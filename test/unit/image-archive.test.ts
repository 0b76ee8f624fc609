/** Archives of `docker save` without the layers that the receiver has. */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import {
  countSharedLayers,
  createArchiveIndex,
  layerChainKeys,
  sharedLayerFilter,
} from '../../protocol/base/formats/image-archive.ts';
import { tarSplitter } from '../../protocol/base/formats/tar.ts';

const digestOf = (layer: string): string => `sha256:${createHash('sha256').update(layer).digest('hex')}`;
const digests = (layers: string): string[] => [...layers].map(digestOf);

function file(name: string, content: string, { type = '0', size = content.length } = {}): Buffer {
  const bytes = Buffer.alloc(512 + Math.ceil(content.length / 512) * 512);
  bytes.write(name);
  bytes.write(size.toString(8).padStart(11, '0'), 124);
  bytes.write(type, 156);
  bytes.write(content, 512);
  return bytes;
}

const FORMATS = {
  oci: (layer: string) => `blobs/${digestOf(layer).replace(':', '/')}`,
  legacy: (layer: string) => `${layer}/layer.tar`,
  containerd: (layer: string) => `blobs/sha256/compressed-${layer}`,
};

/** Each letter is a layer. Returns the layers that travel, and how often the archive was read. */
function travel(format: keyof typeof FORMATS, layers: string, held: string): [string, number] {
  const nameOf = FORMATS[format];
  const files = [...new Set(layers)].sort();
  const archive = Buffer.concat([
    ...files.map((layer) => file(nameOf(layer), layer.repeat(70_001))),
    file('manifest.json', JSON.stringify([{ Layers: [...layers].map(nameOf) }])),
    Buffer.alloc(1024),
  ]);
  const filter = sharedLayerFilter(
    digests(layers),
    countSharedLayers(digests(layers), layerChainKeys(digests(held))),
  );
  const result = createArchiveIndex();
  let saves = 1;
  for (let at = 0; at < archive.length; at += 333)
    for (const piece of filter(archive.subarray(at, at + 333)))
      if (piece instanceof Uint8Array) result.add(piece);
      else {
        saves += 1;
        piece.add(archive);
      }
  expect(result.layerFiles()).toHaveLength(layers.length);
  return [files.filter((layer) => result.has(nameOf(layer))).join(''), saves];
}

describe.each(['oci', 'legacy', 'containerd'] as const)('an archive in the format %s', (format) => {
  it.each([
    ['cab', 'cax', 'b'],
    ['abc', 'abc', ''],
    ['abc', 'bac', 'abc'],
    ['abc', 'axc', 'bc'],
    ['abca', 'abx', 'ac'],
  ])('with the layers %s, for a host with %s, keeps "%s"', (layers, held, sent) => {
    expect(travel(format, layers, held)[0]).toBe(sent);
  });

  it('is saved a second time only if names do not tell the layers', () => {
    expect(travel(format, 'abc', 'ab')[1]).toBe(format === 'oci' ? 1 : 2);
    expect(travel(format, 'abc', 'x')[1]).toBe(1);
  });
});

it('the size of a huge file is read from its PAX header', () => {
  const pax = file('PaxHeaders.0/a', '19 size=9000000000\n', { type: 'x' });
  const [first] = tarSplitter()(Buffer.concat([pax, file('a', '')]));
  expect(first).toMatchObject({ name: 'a', size: 9e9, isHeader: true, bytes: { length: 1536 } });
});
