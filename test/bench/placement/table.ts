/**
 * Reads named columns of a CSV file as spreadsheets save it: with commas, semicolons or tabs, a title above,
 * and empty rows.
 */

/** A fault of the flags or files, in one line. */
export class InputError extends Error {}

export interface Row {
  line: number;
  cells: string[];
}

export interface Table {
  separator: string;
  /** the cells of each row are in the order of the columns that were asked for */
  rows: Row[];
}

const SEPARATORS = [',', ';', '\t', '|'];
/** The header is looked for in the first lines only. */
const MOST_TITLE_LINES = 30;

export function readTable(text: string, columns: readonly string[]): Table {
  const top = text.split('\n', MOST_TITLE_LINES);
  const headers = top.flatMap((line, at) =>
    SEPARATORS.map((separator) => {
      const names = line.split(separator).map(nameOf);
      return { at, separator, names, missing: columns.filter((column) => !names.includes(column)) };
    }),
  );
  const [header] = headers.toSorted((a, b) => a.missing.length - b.missing.length);
  const { at = 0, separator = ',', missing = columns } = header ?? {};
  if (missing.length > 0)
    throw new InputError(
      `line ${at + 1}: there is no column ${missing.join(', ')}; the header must name ${columns.join(', ')}`,
    );
  const [first, ...rest] = splitRows(text.split('\n').slice(at).join('\n'), separator, at + 1);
  const names = first?.cells.map(nameOf) ?? [];
  const twice = columns.find((column) => names.indexOf(column) !== names.lastIndexOf(column));
  if (twice) throw new InputError(`line ${at + 1}: two columns are named ${twice}; remove one`);
  const rows = rest
    .filter(({ cells }) => cells.some((cell) => cell !== ''))
    // Files that were joined repeat their header.
    .filter(({ cells }) => !columns.every((column) => nameOf(cells[names.indexOf(column)] ?? '') === column))
    .map(({ line, cells }) => {
      if (cells.slice(names.length).some((cell) => cell !== ''))
        throw new InputError(
          `line ${line}: more cells than the header has; put quotes around a cell with '${separator}' in it`,
        );
      return { line, cells: columns.map((column) => cells[names.indexOf(column)] ?? '') };
    });
  return { separator, rows };
}

const nameOf = (cell: string): string =>
  cell
    .replaceAll('"', '')
    .trim()
    .toLowerCase()
    .replace(/[\s-]+/g, '_');

/** Splits text into rows of trimmed cells, by RFC 4180. */
function splitRows(text: string, separator: string, firstLine: number): Row[] {
  const cell = new RegExp(
    ` *(?:"([^"]*(?:""[^"]*)*)"[ \\r]*|([^${separator}\\n]*))([${separator}]|\\n|$)`,
    'y',
  );
  const rows: Row[] = [];
  let row: Row = { line: firstLine, cells: [] };
  let line = firstLine;
  for (let found = cell.exec(text); found; found = cell.exec(text)) {
    const [whole, quoted, plain = '', end] = found;
    if (plain.startsWith('"'))
      throw new InputError(`line ${line}: a quote is not closed at the end of its cell`);
    row.cells.push((quoted?.replaceAll('""', '"') ?? plain).trim());
    if (whole.includes('\n')) line += whole.split('\n').length - 1;
    if (end === separator) continue;
    rows.push(row);
    if (end === '') break;
    row = { line, cells: [] };
  }
  return rows;
}

/** Reads a number of 0 or more. Spreadsheets that separate cells by semicolons write decimal commas. */
export function readNumber(cell: string, separator: string, where: string): number {
  const text = cell.replace(/(?<=\d)[\s'’](?=\d{3}(?!\d))/g, '');
  const isUnclear =
    /^[1-9]\d{0,2},\d{3}$/.test(text) || (separator === ';' && /^[1-9]\d{0,2}\.\d{3}$/.test(text));
  if (isUnclear)
    throw new InputError(
      `${where}: '${cell}' may be a fraction or thousands; write it without a mark for thousands, or with four decimals`,
    );
  const plain = text.replace(',', '.');
  if (!/^\+?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(plain) || !(Number(plain) <= LARGEST))
    throw new InputError(
      `${where}: expected a number from 0 to ${LARGEST}, found '${cell.replace(/\s+/g, ' ').slice(0, 40)}'`,
    );
  return Number(plain);
}

/** Room for times since 1970. */
const LARGEST = 1e10;
