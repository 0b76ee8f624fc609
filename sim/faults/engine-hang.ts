/** A container engine answers nothing for a while. Then it carries out what was asked. */
import { hang, recover } from '../engine/engine.ts';
import { lasting } from './lasting.ts';

export const engineHang = lasting({
  what: 'engine-hang',
  leastMs: 500,
  mostMs: 90000,
  begin: ({ engine }) => hang(engine),
  end: ({ engine }) => recover(engine),
});
