/** The command line reads text files in UTF-8, and refuses all others. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeText } from '../../cli/base/text/text-file.ts';
import { tryOr } from '../../protocol/base/failures/try-or.ts';

it('reads any text in UTF-8, with or without a byte order mark', async () => {
  const texts = fc.string({ unit: 'binary' }).map((letters) => `A${letters.replaceAll('\0', '')}\n`);
  await fc.assert(
    fc.property(texts, fc.constantFrom('', '\uFEFF'), (text, mark) => {
      expect(decodeText(Buffer.from(mark + text))).toBe(text);
    }),
    { seed: 1 },
  );
});

it.each([
  ['Latin-1', Buffer.from('A: 1\nB: Grüße', 'latin1'), 2, 6],
  ['one wrong letter', Buffer.concat([Buffer.from('A: Привет\nB: caf'), Buffer.of(0xe9, 0x0a)]), 2, 7],
  ['UTF-16', Buffer.from('\uFEFFA=1', 'utf16le'), 1, 1],
  ['UTF-16 without a mark', Buffer.from('A=1', 'utf16le'), 1, 2],
  ['UTF-16 after UTF-8', Buffer.concat([Buffer.from('A=1\n'), Buffer.from('B=2\r\n', 'utf16le')]), 2, 2],
])('refuses %s, and names the place', (_, bytes, line, column) => {
  const message = 'not UTF-8; save it as UTF-8';
  expect(() => decodeText(bytes)).toThrow(expect.objectContaining({ message, line, column }));
});

it('refuses lines that end with a carriage return alone, which would be read as one', () => {
  expect(() => decodeText(Buffer.from('A=1\rB=2\r'))).toThrow('save it with LF or CRLF');
  expect(decodeText(Buffer.from('A=1\r2\r\n'))).toBe('A=1\r2\r\n');
});

it('loses no letter silently, whatever the bytes are', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 6 }), (bytes) => {
      const text = tryOr(null, () => decodeText(bytes));
      if (text !== null) expect(Buffer.from(text)).toEqual(Buffer.from(bytes));
    }),
    { seed: 1, numRuns: 1_000 },
  );
});
