import { expect, it } from 'vitest';
import { findCleanMappings } from '../../agent/base/system/memory.ts';

const part = (range: string, rights: string, path: string, anonymous = 0, swap = 0): string =>
  `${range} ${rights} 00000000 fe:00 4711          ${path}
Rss:                 64 kB
Anonymous:     ${anonymous} kB
Swap:          ${swap} kB
`;

it('only parts of the program that equal its file are given back', () => {
  const smaps = [
    part('00400000-00746000', 'r--p', '/opt/my shoal/node'),
    part('7f2d506c0000-7f2d506c1000', 'r-xp', '/opt/my shoal/node'),
    part('06b52000-06b56000', 'r--p', '/opt/my shoal/node', 16),
    part('06b56000-06b57000', 'r--p', '/opt/my shoal/node', 0, 4),
    part('06b57000-06b7d000', 'rw-p', '/opt/my shoal/node'),
    part('7f2d69b65000-7f2d69cba000', 'r-xp', '/usr/lib/libc.so.6'),
    part('7f2d69cba000-7f2d69cbb000', 'r--p', ''),
  ].join('');
  expect(findCleanMappings(smaps, '/opt/my shoal/node')).toEqual([
    { start: 0x400000n, bytes: 0x346000n },
    { start: 0x7f2d506c0000n, bytes: 0x1000n },
  ]);
});
