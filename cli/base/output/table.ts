/** Tables for people. Columns are as wide as their widest cell; the last one wraps to fit the terminal. */
import { oneLine, type Style } from './output.ts';

/** `paint` colours the text after its width is measured, since colour codes would count as characters. */
export type Cell = string | { text: string; paint: (text: string) => string };

const GAP = 2;
/** A longer sentence moves out of its column, below the row. */
const MAX_LINES = 2;
const BELOW = '    ';

const textOf = (cell: Cell | undefined): string =>
  oneLine(typeof cell === 'object' ? cell.text : (cell ?? ''));

const paintedAs = (cell: Cell | undefined, text: string): string =>
  typeof cell === 'object' ? cell.paint(text) : text;

/** Wraps text into lines of at most `width` characters. A longer word gets its own line. */
export const wrap = (text: string, width: number): string[] => {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, line];
};

/**
 * Wraps the last column, which contains sentences: within the column, or below the whole row if it is too
 * narrow.
 */
const lastCell = (cell: Cell | undefined, start: number, width: number | undefined): string => {
  const text = textOf(cell) || '-';
  if (width === undefined || start + text.length <= width) return paintedAs(cell, text);
  const beside = wrap(text, width - start);
  const isBelow = beside.length > MAX_LINES;
  const lines = isBelow ? ['', ...wrap(text, width - BELOW.length)] : beside;
  return lines.map((line) => paintedAs(cell, line)).join(`\n${isBelow ? BELOW : ' '.repeat(start)}`);
};

/** Formats a table with a head in capitals and `-` for empty cells. An empty last column is left out. */
export const table = (head: readonly string[], rows: readonly (readonly Cell[])[], style: Style): string => {
  const hasLast = rows.length === 0 || rows.some((row) => textOf(row[head.length - 1]) !== '');
  const titles = head.map((title) => ({ text: title.toUpperCase(), paint: style.bold }));
  const columns = hasLast ? head.length : head.length - 1;
  const all: (readonly Cell[])[] = [titles, ...rows];
  const widths = titles.map((_, column) =>
    Math.max(...all.map((row) => (textOf(row[column]) || '-').length)),
  );
  const start = widths.slice(0, columns - 1).reduce((sum, width) => sum + width + GAP, 0);
  const draw = (row: readonly Cell[]): string => {
    const cells = row.slice(0, columns - 1).map((cell, column) => {
      const text = textOf(cell) || '-';
      return paintedAs(cell, text) + ' '.repeat(widths[column]! - text.length + GAP);
    });
    const last = lastCell(row[columns - 1], start, style.columns);
    return (last.startsWith('\n') ? cells.join('').trimEnd() : cells.join('')) + last;
  };
  return all.map(draw).join('\n');
};
