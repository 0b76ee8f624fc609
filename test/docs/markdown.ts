/** Writes the parts of a Markdown page, as GitHub shows them. */

/** A page is a list of headings, paragraphs and tables. Empty ones are left out. */
export type Blocks = string[];

export const code = (text: string): string => `\`${text}\``;

export const fenced = (language: string, ...lines: string[]): string =>
  [`\`\`\`${language}`, ...lines, '```'].join('\n');

/** Escapes `<` and `*` outside of code, where Markdown would take them for HTML and emphasis. */
export const plain = (text: string): string =>
  text.replace(/`[^`]*`|[<*]/g, (found) => (found.length === 1 ? `\\${found}` : found));

/** Turns a help text into a sentence. */
export const sentence = (text: string): string =>
  plain(`${text.charAt(0).toUpperCase()}${text.slice(1)}${text.endsWith('.') ? '' : '.'}`);

/** A table without rows is left out. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return rows.length === 0
    ? ''
    : [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

/** The anchor that GitHub gives to the first heading with this text. */
export const anchorOf = (heading: string): string =>
  heading
    .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_ -]/gu, '')
    .replaceAll(' ', '-');

export const linkTo = (heading: string, text = heading): string => `[${text}](#${anchorOf(heading)})`;
