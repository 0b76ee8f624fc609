/** Writes line breaks as `\n` and `\r`, so that a message that quotes its input stays one line. */
export const escapeBreaks = (text: string): string => text.replaceAll('\n', '\\n').replaceAll('\r', '\\r');
