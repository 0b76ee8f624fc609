/** Guesses the code page of a text that is not UTF-8. Only error messages use the guess, never the reader. */
import { isUtf8 } from 'node:buffer';

/** Names as iconv knows them. */
type CodePage = 'WINDOWS-1252' | 'CP850' | 'WINDOWS-1251' | 'SHIFT_JIS' | 'EUC-KR' | 'GBK';

/**
 * Bytes that are letters in DOS code pages. In Windows code pages they are punctuation, which never stands inside a word.
 */
const DOS_LETTER = /\x81|[A-Za-z]([\x82\x84\x8a]|[\x85\x87\x88\x8b\x8c\x93\x94][a-z])/;

/** Patterns of whole words as the right code page shows them. A single letter would prove nothing. */
const SCRIPTS: readonly [page: CodePage, decoder: string, words: RegExp][] = [
  ['WINDOWS-1251', 'windows-1251', /^(\p{Lu}?\p{Ll}{3,}|\p{Lu}{4,}|\p{L}{1,3})$/u],
  ['SHIFT_JIS', 'shift_jis', /^[\u3001-\u30ff\p{Script=Han}]{2,}$/u],
  ['EUC-KR', 'euc-kr', /^\p{Script=Hangul}{2,}$/u],
  ['GBK', 'gbk', /^[\u3001-\u301f\uff01-\uff5e\p{Script=Han}]{2,}$/u],
];

const wordsIn = (text: string): string[] => text.match(/[^\0-\x7f]+/g) ?? [];

/** Keeps only lines that are not UTF-8. Correct lines would hide the encoding of a single wrong character. */
const strangeLines = (bytes: Uint8Array): Buffer => {
  const lines = Buffer.from(bytes).toString('latin1').split('\n');
  return Buffer.from(lines.filter((line) => !isUtf8(Buffer.from(line, 'latin1'))).join('\n'), 'latin1');
};

/** Returns the probable code page, or undefined for other scripts. */
export const likelyEncoding = (bytes: Uint8Array): CodePage | undefined => {
  const strange = strangeLines(bytes);
  const single = strange.toString('latin1');
  const isForeign = wordsIn(single).some((word) => word.length > 3);
  const found = SCRIPTS.find(([page, decoder, words]) => {
    if (page === 'WINDOWS-1251' && !isForeign) return false;
    return wordsIn(new TextDecoder(decoder).decode(strange)).every((word) => words.test(word));
  });
  if (found || isForeign) return found?.[0];
  return DOS_LETTER.test(single) ? 'CP850' : 'WINDOWS-1252';
};
