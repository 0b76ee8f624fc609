/** Rows and columns, and lists of facts. */
import { type ComponentChildren, Fragment } from 'preact';
import { Sentence } from './command.tsx';

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ComponentChildren;
  isNumber?: boolean;
  /** Narrow screens leave the column out. */
  isMinor?: boolean;
}

interface TableProps<Row> {
  label: string;
  rows: readonly Row[];
  keyOf: (row: Row) => string;
  columns: Column<Row>[];
  empty?: ComponentChildren;
}

/** A phone has room for this many columns. With more, each cell gets a line of its own. */
const MAX_NARROW_COLUMNS = 3;

export function Table<Row>({ label, rows, keyOf, columns, empty }: TableProps<Row>) {
  if (rows.length === 0 && empty) return <>{empty}</>;
  const classes = columns.map(({ title, isNumber, isMinor }) =>
    [isNumber && 'is-number', isMinor && 'is-minor', title === '' && 'is-actions'].filter(Boolean).join(' '),
  );
  const isStacked = columns.filter(({ isMinor }) => !isMinor).length > MAX_NARROW_COLUMNS;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a wide table scrolls, also by keyboard
    <div class={isStacked ? 'table is-stacked' : 'table'} tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map(({ title }, at) => (
              <th key={title} scope="col" class={classes[at]}>
                {title || <span class="unseen">Actions</span>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={keyOf(row)}>
              {columns.map(({ title, cell }, at) => (
                <td key={title} class={classes[at]} data-title={title}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** Explains the state in a cell on request, since the page's problems already name the cause. */
export function Reason({ text }: { text: string | null | undefined }) {
  if (!text) return null;
  return (
    <details class="reason">
      <summary>Details</summary>
      <p>
        <Sentence text={text} />
      </p>
    </details>
  );
}

/** Leaves out facts without a value. */
export const Facts = ({ facts }: { facts: [label: string, value: ComponentChildren][] }) => (
  <dl class="facts">
    {facts
      .filter(([, value]) => value || value === 0)
      .map(([label, value]) => (
        <Fragment key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </Fragment>
      ))}
  </dl>
);
