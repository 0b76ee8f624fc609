/** The command line reads text files in the encodings that people save them in. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeText, TextFileError } from '../../cli/base/text/text-file.ts';

const TEXT = 'A: 1\nB: Grüße, Привет, 日本 €😀\n';

const utf16 = (text: string, isBig: boolean): Buffer => {
  const bytes = Buffer.from(text, 'utf16le');
  return isBig ? bytes.swap16() : bytes;
};

const ENCODERS: [string, (text: string) => Buffer][] = [
  ['UTF-8', (text) => Buffer.from(text)],
  ['UTF-8 with a mark', (text) => Buffer.from(`\uFEFF${text}`)],
  ['UTF-16 as PowerShell writes it', (text) => utf16(`\uFEFF${text}`, false)],
  ['big-endian UTF-16', (text) => utf16(`\uFEFF${text}`, true)],
  ['UTF-16 without a mark', (text) => utf16(text, false)],
  ['big-endian UTF-16 without a mark', (text) => utf16(text, true)],
];

const faultOf = (bytes: Uint8Array): TextFileError | undefined => {
  try {
    decodeText(bytes);
  } catch (error) {
    if (error instanceof TextFileError) return error;
    throw error;
  }
  return undefined;
};

describe('a text file is read if it is', () => {
  it.each(ENCODERS)('%s', (_, encode) => {
    expect(decodeText(encode(TEXT))).toBe(TEXT);
    expect(decodeText(encode(''))).toBe('');
  });

  it.each(ENCODERS)('%s, with any text', (_, encode) => {
    const text = fc.string({ unit: 'binary' }).map((letters) => `A${letters.replaceAll('\0', '')}\n`);
    fc.assert(
      fc.property(text, (letters) => {
        expect(decodeText(encode(letters))).toBe(letters);
      }),
      { seed: 1 },
    );
  });
});

it('lines can end with a carriage return alone, as old Mac programs write them', () => {
  expect(decodeText(Buffer.from('A: 1\rB: 2\r'))).toBe('A: 1\nB: 2\n');
  expect(decodeText(Buffer.from('A: 1\r2\n'))).toBe('A: 1\r2\n');
});

describe('a file in another encoding is refused with the place and the likely encoding', () => {
  it.each([
    ['WINDOWS-1252', 'Grüße aus Köln', '4772fcdf6520617573204bf66c6e', 6],
    ['WINDOWS-1252', 'it’s 5 €', '6974927320352080', 6],
    ['CP850', 'Grüße aus Köln', '477281e16520617573204b946c6e', 6],
    ['WINDOWS-1251', 'Привет, мир', 'cff0e8e2e5f22c20ece8f0', 4],
    ['SHIFT_JIS', '日本語の表', '93fa967b8cea82cc955c', 4],
    ['EUC-KR', '안녕하세요', 'bec8b3e7c7cfbcbcbfe4', 4],
    ['GBK', '中文测试', 'd6d0cec4b2e2cad4', 4],
  ])('%s: %s', (encoding, _, hex, column) => {
    const fault = faultOf(Buffer.concat([Buffer.from('A: 1\nB: '), Buffer.from(hex, 'hex')]));
    expect(fault).toMatchObject({ line: 2, column });
    expect(fault?.message).toContain(`probably ${encoding}; save it as UTF-8`);
  });

  it('even if only one letter of UTF-8 is wrong', () => {
    const bytes = Buffer.concat([Buffer.from('A: Привет\nB: caf'), Buffer.from([0xe9, 0x0a])]);
    expect(faultOf(bytes)).toMatchObject({
      line: 2,
      column: 7,
      message: expect.stringContaining('WINDOWS-1252'),
    });
  });

  it('if UTF-16 was added to UTF-8', () => {
    const fault = faultOf(Buffer.concat([Buffer.from('A=1\n'), utf16('B=2\r\n', false)]));
    expect(fault).toMatchObject({ line: 2, column: 2, message: expect.stringContaining('PowerShell') });
  });

  it('if it is UTF-16 and cut off', () => {
    expect(faultOf(utf16('\uFEFFA=1', false).subarray(0, 5))?.message).toContain('save it as UTF-8');
  });

  it('whatever its bytes are, so that no letter is lost silently', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (random) => {
        const bytes = random.filter((byte) => byte !== 13);
        const fault = faultOf(bytes);
        if (!fault) expect(ENCODERS.some(([, encode]) => encode(decodeText(bytes)).equals(bytes))).toBe(true);
      }),
      { seed: 1, numRuns: 1_000 },
    );
  });
});
