/** A disk finishes no write for a while. Then the writes that have waited end, however late that is. */
import { endHang, hang } from '../machine/disk.ts';
import { lasting } from './lasting.ts';

export const diskHung = lasting({
  what: 'disk-hung',
  leastMs: 8000,
  mostMs: 120000,
  begin: ({ disk }) => hang(disk),
  end: ({ disk }) => endHang(disk),
});
