/** Collects all mistakes and notes about compose files, so that one run shows every mistake. */
import type { FindingLevel } from '../../protocol/base/contract/findings.ts';
import type { UntrackedEnvFile } from '../../protocol/base/contract/partial-deploy.ts';
import type { FilledValue } from '../../protocol/base/formats/filled.ts';
import { escapeBreaks } from '../../protocol/base/text/line-breaks.ts';
import { FILE_NOTES } from './note-kinds.ts';
import { type Position, placeOf } from './read/position.ts';

export interface Remark {
  at: Position;
  /** `services.web.ports[0]`; empty for the whole file */
  key: string;
  message: string;
  /** correct in Compose, but not supported by shoal */
  isUnsupported?: boolean;
}

/** A finding about a place in a compose file. */
export interface FileNote extends Remark {
  kind: keyof typeof FILE_NOTES;
  level: FindingLevel;
  /** the variable that is not set, or the path that is copied */
  subject?: string;
}

export interface VariableUse {
  /** the variables whose values make a difference */
  set: string[];
  unset: string[];
  /** the filled text around the places of the unset variables */
  around: string[];
  /** the values that were filled into the text */
  values?: FilledValue[];
  untrackedFile?: UntrackedEnvFile;
}

export interface Report {
  problems: Remark[];
  /** things to know about accepted files: keys without effect, empty variables */
  notes: FileNote[];
  /** the variables that values depend on, by the key of each value */
  variableUses: Map<string, VariableUse[]>;
  /** services, networks and other definitions that the files describe, such as `services.web` */
  definitions: Set<string>;
  /** what `untrackedCopyOf` has answered for each env file, since many services may read one */
  copies: Map<string, string | undefined>;
  /** size of the project so far, for `read/limits.ts` */
  size: { values: number; characters: number };
  /** pipes count as unreadable: one could block, and standard input belongs to the command */
  refusesPipes?: boolean;
}

/** A wrong indent can make every line wrong, so only this many mistakes are shown. */
const MAX_SHOWN = 20;

export const createReport = (): Report => ({
  problems: [],
  notes: [],
  variableUses: new Map(),
  definitions: new Set(),
  copies: new Map(),
  size: { values: 0, characters: 0 },
});

export const problem = (report: Report, at: Position, key: string, message: string): void => {
  report.problems.push({ at, key, message });
};

/** Reports something that Compose allows and shoal does not support. It does not count as a mistake. */
export const unsupported = (report: Report, at: Position, key: string, message: string): void => {
  report.problems.push({ at, key, message, isUnsupported: true });
};

export function note(
  report: Report,
  kind: FileNote['kind'],
  at: Position,
  key: string,
  message: string,
  subject?: string,
): void {
  report.notes.push({ kind, level: FILE_NOTES[kind][0], at, key, message, subject });
}

export const noteUnset = (report: Report, at: Position, key: string, name: string): void =>
  note(report, 'unset-variable', at, key, `the variable ${name} is not set: using an empty string`, name);

/**
 * Splits `services.web.ports[0].target` into the definition and the key below it, without positions in lists.
 * Names may contain dots, so only `definitions` tells where one ends.
 */
export const splitKey = (
  key: string,
  definitions: ReadonlySet<string>,
): { definition: string; below: string } => {
  // No name is longer than a DNS name, so the rest of a very long key is not searched.
  const ends = [...key.slice(0, 300).matchAll(/[.[]|$/g)].map(({ index }) => key.slice(0, index));
  const definition = ends.findLast((start) => definitions.has(start)) ?? '';
  return {
    definition,
    below: key
      .slice(definition.length)
      .replace(/^\./, '')
      .replaceAll(/\[\d+\]/g, ''),
  };
};

/**
 * Joins remarks that say the same about several services, networks or volumes into one that names them all.
 */
export const mergeRemarks = <One extends Remark>({ definitions }: Report, remarks: readonly One[]): One[] => {
  const groups = Map.groupBy(remarks, ({ at, key, message }) => {
    const { definition, below } = splitKey(key, definitions);
    return JSON.stringify(
      definition === '' ? [at, key, message] : [definition.split('.', 1), below, message],
    );
  });
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    const found = new Set(group.map(({ key }) => splitKey(key, definitions).definition));
    if (!first || found.size < 2) return group;
    const [section = ''] = first.key.split('.', 1);
    const { below } = splitKey(first.key, definitions);
    const names = [...found].map((definition) => definition.slice(section.length + 1)).join(', ');
    const key = section === 'services' && below !== '' ? below : [section, below].filter(Boolean).join('.');
    return { ...first, key, message: `${first.message} (${names})` };
  });
};

const lineOf = ({ at, key, message }: Remark): string =>
  escapeBreaks(`${placeOf(at)}: ${key === '' ? '' : `${key}: `}${message}`);

/** Sorts by file, in the order of reading, and then by place. */
const inOrder = (problems: readonly Remark[]): Remark[] => {
  const files = [...new Set(problems.map(({ at }) => at.file))];
  const rank = ({ at }: Remark): number => files.indexOf(at.file);
  return problems.toSorted((a, b) => rank(a) - rank(b) || a.at.line - b.at.line || a.at.column - b.at.column);
};

const counted = (count: number, one: string, many: string): string => `${count} ${count === 1 ? one : many}`;

/**
 * Returns the first line, such as `nothing deployed: 2 mistakes in compose.yml; 19 keys are not supported`.
 */
const headlineOf = (problems: readonly Remark[]): string => {
  const mistakes = problems.filter(({ isUnsupported }) => !isUnsupported);
  const files = [...new Set(mistakes.map(({ at }) => at.file))];
  const others = problems.length - mistakes.length;
  const parts = [
    ...(files.length > 0
      ? [`${counted(mistakes.length, 'mistake', 'mistakes')} in ${files.join(', ')}`]
      : []),
    ...(others > 0 ? [`${counted(others, 'key is', 'keys are')} not supported`] : []),
  ];
  return `nothing deployed: ${parts.join('; ')}`;
};

/** All mistakes of a load. A single one is one line; several have a headline and the order of the file. */
export class ComposeError extends Error {
  constructor(report: Report) {
    // YAML aliases repeat their text, so the same mistake may be found twice.
    const byLine = new Map(
      mergeRemarks(report, inOrder(report.problems)).map((remark) => [lineOf(remark), remark]),
    );
    const lines = [...byLine.keys()];
    const rest = lines.length - MAX_SHOWN;
    const headline = lines.length === 1 ? [] : [headlineOf([...byLine.values()])];
    super([...headline, ...lines.slice(0, MAX_SHOWN), ...(rest > 0 ? [`and ${rest} more`] : [])].join('\n'));
  }
}
