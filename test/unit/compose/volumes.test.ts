/**
 * Each way to write a named volume gives the right mount, and each other mount gives one line that says what
 * to write.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { load, mistakes } from './load-text.ts';

/** A file whose service `web` has one volume, in line 4, and whose own volumes follow. */
const withVolume = (volume: string, declared = 'data:'): string =>
  `services:\n  web:\n    image: busybox\n    volumes: [${volume}]\nvolumes:\n  ${declared}\n`;

const mountsOf = (texts: string | string[]): unknown =>
  load(texts).services[0]!.TaskTemplate.ContainerSpec['Mounts'];

const data = { Type: 'volume', Source: 'st_data', Target: '/var/lib/data' };

describe('a named volume', () => {
  it.each<[volume: string, mount: object]>([
    ['data:/var/lib/data', data],
    ['data:/var/lib/data:rw', data],
    ['data:/var/lib/data:z', data],
    ['data:/var/lib/data:Z', data],
    ['data:/var/lib/data:ro', { ...data, ReadOnly: true }],
    ['"data:/var/lib/data:ro,z"', { ...data, ReadOnly: true }],
    ['"data:/var/lib/data:Z,ro"', { ...data, ReadOnly: true }],
    ['data:/var/lib/data:nocopy', { ...data, VolumeOptions: { NoCopy: true } }],
    ['{type: volume, source: data, target: /var/lib/data}', data],
    ['{source: data, target: /var/lib/data, volume: {}}', data],
    ['{type: volume, source: data, target: /var/lib/data, read_only: true}', { ...data, ReadOnly: true }],
    [
      '{source: data, target: /var/lib/data, volume: {nocopy: true}}',
      { ...data, VolumeOptions: { NoCopy: true } },
    ],
  ])('as %s is mounted', (volume, mount) => {
    expect(mountsOf(withVolume(volume))).toEqual([mount]);
  });

  it.each<[declared: string, Source: string]>([
    ['data:', 'st_data'],
    ['data: {}', 'st_data'],
    ['data: {driver: local}', 'st_data'],
    ['data: {external: true}', 'data'],
    ['data: {external: false}', 'st_data'],
    ['data: {name: shop-data}', 'shop-data'],
    ['data: {external: true, name: shop-data}', 'shop-data'],
  ])('that the file declares as %s is the volume %s', (declared, Source) => {
    expect(mountsOf(withVolume('data:/var/lib/data', declared))).toEqual([{ ...data, Source }]);
  });

  it('that several hosts may write has a label that says so', () => {
    const declared = 'data: {driver: plug, labels: {a: x}, x-shoal: {shared: true}}';
    expect(mountsOf(withVolume('data:/var/lib/data', declared))).toMatchObject([
      { VolumeOptions: { Labels: { a: 'x', 'shoal.shared': 'true' } } },
    ]);
  });

  it('that all replicas share has a label that says so, whether the volume or the service asks', () => {
    const mount = 'data:/var/lib/data';
    const atService = withVolume(mount).replace('busybox', 'busybox\n    x-shoal: {same_host: true}');
    for (const text of [withVolume(mount, 'data: {x-shoal: {same_host: true}}'), atService])
      expect(mountsOf(text)).toEqual([{ ...data, VolumeOptions: { Labels: { 'shoal.same-host': 'true' } } }]);
  });

  it('that is external is named in a label of the service', () => {
    const text = withVolume('data:/var/lib/data', 'data: {external: true, name: shop-data}');
    expect(load(text).services[0]?.Labels).toMatchObject({ 'shoal.external': 'shop-data' });
  });

  it.each<[declared: string, VolumeOptions: object]>([
    ['{driver: rexray/dobs}', { DriverConfig: { Name: 'rexray/dobs' } }],
    ['{driver: x/y, driver_opts: {size: 10}}', { DriverConfig: { Name: 'x/y', Options: { size: '10' } } }],
    [
      '{driver_opts: {type: nfs, o: "addr=10.0.0.9,rw", device: ":/srv"}}',
      { DriverConfig: { Name: 'local', Options: { device: ':/srv', o: 'addr=10.0.0.9,rw', type: 'nfs' } } },
    ],
    [
      '{driver: local, driver_opts: {type: none, o: bind, device: /srv}}',
      { DriverConfig: { Name: 'local', Options: { device: '/srv', o: 'bind', type: 'none' } } },
    ],
    ['{labels: {b: 2, a: x}}', { Labels: { a: 'x', b: '2' } }],
    ['{labels: [a=x]}', { Labels: { a: 'x' } }],
  ])('that the file declares as %s is made so', (declared, VolumeOptions) => {
    expect(mountsOf(withVolume('data:/var/lib/data', `data: ${declared}`))).toEqual([
      { ...data, VolumeOptions },
    ]);
  });

  it('keeps any options of its driver, in one order', async () => {
    const text = fc
      .string({ unit: 'grapheme', maxLength: 20 })
      .filter((read) => !/[\p{C}\u2028\u2029]/u.test(read));
    const options = fc.dictionary(fc.stringMatching(/^[a-z.]{1,9}$/), text, { minKeys: 1, maxKeys: 5 });
    await fc.assert(
      fc.property(options, (Options) => {
        const written = (entries: [string, string][]): string =>
          JSON.stringify(Object.fromEntries(entries)).replaceAll('$', '$$$$');
        const pairs = Object.entries(Options);
        const [one, other] = [pairs, pairs.toReversed()].map((entries) =>
          mountsOf(withVolume('data:/var/lib/data', `data: {driver: x/y, driver_opts: ${written(entries)}}`)),
        );
        expect(one).toEqual([{ ...data, VolumeOptions: { DriverConfig: { Name: 'x/y', Options } } }]);
        expect(JSON.stringify(other)).toBe(JSON.stringify(one));
      }),
      { numRuns: 50 },
    );
  });

  it('in memory is part of the task, unless several services share it', () => {
    const declared = 'data: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=9m,noexec"}}';
    const TmpfsOptions = { Options: [['size', '9m'], ['noexec']] };
    expect(mountsOf(withVolume('data:/a:ro', declared))).toEqual([
      { Type: 'tmpfs', Target: '/a', TmpfsOptions },
    ]);
    const other = 'services: {two: {image: b, volumes: ["data:/b"]}}';
    expect(mountsOf([withVolume('data:/a', declared), other])).toMatchObject([
      { Type: 'volume', Target: '/a' },
    ]);
  });

  it('may be mounted in part', () => {
    const volume = '{source: data, target: /var/lib/data, volume: {subpath: a/b}}';
    expect(mountsOf(withVolume(volume))).toEqual([{ ...data, VolumeOptions: { Subpath: 'a/b' } }]);
  });

  it('of a later file replaces the one at the same path', () => {
    const files = [withVolume('data:/var/lib/data'), withVolume('new:/var/lib/data', 'new:')];
    expect(mountsOf(files)).toEqual([{ ...data, Source: 'st_new' }]);
  });
});

describe('an anonymous volume', () => {
  it.each(['/data', '{type: volume, target: /data}', '{target: /data}'])('as %s is mounted', (volume) => {
    expect(mountsOf(withVolume(volume))).toEqual([{ Type: 'volume', Target: '/data' }]);
  });
});

describe('one line says what is wrong', () => {
  it.each<[volume: string, wrong: RegExp]>([
    ['other:/a', /services.web.volumes: no volume 'other': define it under the top-level volumes key$/],
    ['data', /expected NAME:\/PATH or .\/FOLDER:\/PATH, optionally with :ro, found 'data'$/],
    ['data:path', /expected NAME:\/PATH or .\/FOLDER:\/PATH, optionally with :ro, found 'data:path'$/],
    ['":/a"', /expected NAME:\/PATH or .\/FOLDER:\/PATH, optionally with :ro, found ':\/a'$/],
    ['data:/a:rx', /'rx' is not an option of a volume; use ro, or remove the option$/],
    ['data:/a, data:/a:ro', /volumes\[1\]: two volumes are mounted at \/a; keep one$/],
    ['./data:/a:nocopy', /'nocopy' is not an option of a bind mount; use ro, or remove the option$/],
    ['~other/data:/a', /write ~other\/data as an absolute path$/],
    ['~/data:/a', /write ~\/data as an absolute path$/],
    ['{source: ./data, target: /a}', /'.\/data' is a path on the host: use type: bind$/],
    ['{type: bind, source: data, target: /a}', /expected source, a path that starts with \/, .\/ or ~\/$/],
    ['{type: bind, source: /a, target: /a, volume: {}}', /volume has no meaning with type: bind$/],
    ['{type: tmpfs, source: /a, target: /a}', /remove source: a tmpfs mount has none$/],
    ['{type: npipe, source: /a, target: /a}', /type npipe is not supported; use a named volume$/],
    ['{type: volume, target: /a, read_only: true}', /volumes\[0\]: an anonymous volume starts empty/],
    ['{type: volume, source: data}', /expected target, a path that starts with \/$/],
    ['{source: a b, target: /a}', /'a b' is not a valid volume name$/],
  ])('with %s', (volume, wrong) => {
    expect(mistakes(withVolume(volume))).toEqual([expect.stringMatching(wrong)]);
  });

  it.each<[declared: string, wrong: RegExp]>([
    ['data: {external: true, driver: local}', /volumes.data: remove driver, driver_opts and labels: an ext/],
    [
      'data: {name: "a_{{.Node.ID}}"}',
      /volumes.data.name: the name of a volume or bind mount can have {{.Task.Slot}} and no/,
    ],
    ['data: {name: a/b}', /volumes.data.name: expected the name of a volume: .*, found 'a\/b'$/],
  ])('with the volume %s', (declared, wrong) => {
    expect(mistakes(withVolume('data:/a', declared))).toEqual([expect.stringMatching(wrong)]);
  });
});
