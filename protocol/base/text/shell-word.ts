/** Quotes a word of a command that is shown to people, if a shell would change it. */
export const shellQuote = (word: string): string =>
  /^[\w./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
