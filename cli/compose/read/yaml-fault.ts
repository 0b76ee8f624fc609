/** Explains syntax errors of YAML to people who do not know the parser's words. */
import type { YAMLParseError } from 'yaml';

const SHOWN_LETTERS = 40;

/** The rest of the line from `offset` on. */
const textAt = (source: string, offset: number): string =>
  source
    .slice(offset, offset + 1_000)
    .split('\n', 1)[0]!
    .trim()
    .slice(0, SHOWN_LETTERS);

/** Leaves out what follows a name, since it may be a password: `DB_PASSWORD:…`. */
const withoutValue = (text: string): string => text.replace(/([:=]).+$/, '$1…');

/** The parser's message without the excerpt of the file. */
const firstLine = (message: string): string => message.split(/ at line \d+|\n/)[0]!;

/** Unicode spaces that YAML does not treat as white space. They come from text that was copied from web pages. */
const OTHER_BLANK = /[\u00a0\u2000-\u200b\u202f\u3000]/;

export const yamlFault = ({ code, pos, message }: YAMLParseError, source: string): string => {
  const line = textAt(source, pos[0]);
  const found = withoutValue(line);
  const blank = OTHER_BLANK.exec(line)?.index;
  if (blank !== undefined)
    return `'${withoutValue(line.slice(0, blank))}' is followed by a non-breaking or other Unicode space; replace it with a plain space`;
  switch (code) {
    case 'DUPLICATE_KEY':
      return `'${found.split(':')[0]}' is written twice here; keep one`;
    case 'MULTILINE_IMPLICIT_KEY':
      return `expected KEY: VALUE, found '${found}'; a colon or an indent is missing`;
    case 'TAB_AS_INDENT':
      return 'YAML allows no tabs here; indent with spaces';
    case 'BAD_INDENT':
      return `'${found}' is not indented like the lines around it`;
    default:
      return `not valid YAML: ${firstLine(message)}`;
  }
};
