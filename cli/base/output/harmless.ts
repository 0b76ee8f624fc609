/**
 * Keeps text that users or containers wrote from controlling a terminal's cursor, screen, title or clipboard.
 */
import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';

/** Control characters except tab and newline, and the characters that reverse the direction of text. */
const STEERING = /[^\P{Cc}\t\n]|[\u202a-\u202e\u2066-\u2069]/gu;
/** Matches a colour code of `Style` in `output.ts`, or one control character. */
const COLOUR_OR_STEERING = new RegExp(`(\x1b\\[(?:1|2|22|3[1-69])m)|${STEERING.source}`, 'gu');

const written = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Escapes control characters, as in `\u001b`. JSON text keeps its meaning. */
export const escaped = (text: string): string => text.replace(STEERING, written);

/** Like `escaped`, but keeps shoal's own colours. */
export const escapedInColour = (text: string): string =>
  text.replace(COLOUR_OR_STEERING, (found, colour) => colour ?? written(found));

const stripped = (text: string): string => stripVTControlCharacters(text).replace(STEERING, ' ');

/** Removes escape sequences from one line of a container's output, and keeps its indentation. */
export const sanitizeLine = (line: string): string =>
  stripped(stripVTControlCharacters(line).replace(/[^\P{Cc}\t]+/gu, ' ')).trimEnd();

/** Returns a filter for a stream of output. A carriage return stays, so that progress bars work. */
export const sanitizingFilter = (): ((bytes: Uint8Array) => string) => {
  const decoder = new StringDecoder();
  return (bytes) => decoder.write(bytes).split('\r').map(stripped).join('\r');
};
