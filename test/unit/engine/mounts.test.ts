/** Reads the tables of mounts. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { mountContaining, parseMountTable } from '../../../agent/base/system/mounts.ts';

it('reads fstab as people write it', () => {
  const fstab =
    '# /old /gone nfs\r\n\nUUID=1 / ext4 defaults 0 1\n/swap none swap sw\n  nas:/x\t/srv/my\\040nas/  nfs4 rw\r\n';
  expect(parseMountTable(fstab)).toEqual([
    { point: '/', type: 'ext4' },
    { point: '/srv/my nas', type: 'nfs4' },
  ]);
});

it('finds the mount of a path: not that of a longer name, nor a hidden one', () => {
  const mounts = parseMountTable('a /srv/a/b xfs\nb /srv/a autofs\nc /srv/a nfs\nd / ext4');
  expect(['/srv/a', '/srv/a/b/c', '/srv/ab'].map((path) => mountContaining(path, mounts).type)).toEqual([
    'nfs',
    'nfs',
    'ext4',
  ]);
});

it('reads each point as the kernel writes it', async () => {
  const name = fc.string({
    unit: fc.constantFrom('a', ' ', '\t', '\n', '\\', '0', '4', '#', 'é'),
    minLength: 1,
  });
  const escaped = (text: string) =>
    text.replace(/[\s\\]/g, (sign) => `\\${sign.charCodeAt(0).toString(8).padStart(3, '0')}`);
  await fc.assert(
    fc.property(name, (one) => {
      expect(parseMountTable(`x /${escaped(one)} xfs rw 0 0`)).toEqual([{ point: `/${one}`, type: 'xfs' }]);
    }),
    { seed: 1 },
  );
});
