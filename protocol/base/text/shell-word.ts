/** Quotes a word of a command that is shown to people, if a shell would change it. */
export const shellQuote = (word: string): string =>
  /^[\w./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/** Builds a command that is shown to people. Each argument stays one word when they paste it (rule A14). */
export const shoalCommand = (...words: (string | number)[]): string =>
  ['shoal', ...words.map(String).map(shellQuote)].join(' ');
