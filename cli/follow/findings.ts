/** Prints the findings of the agent and those of the client. */
import type { Finding, FindingKind, FindingLevel } from '../../protocol/base/contract/findings.ts';
import type { DeployResult } from '../../protocol/base/contract/results.ts';
import { oneLine } from '../base/output/output.ts';
import type { Context } from '../connection/context.ts';
import type { ClientNoteKind } from './note-answers.ts';

/** `untyped` is a note of an answer that has no findings. */
type ClientKind = ClientNoteKind | 'untyped';

/** A finding of the agent or of the client. */
export interface AnyFinding extends Pick<Finding, 'level' | 'text'> {
  kind: FindingKind | ClientKind;
  subject?: { name?: string };
}

export const notesOf = (
  kind: AnyFinding['kind'],
  texts: readonly string[],
  level: FindingLevel = 'note',
): AnyFinding[] => texts.map((text) => ({ kind, level, text }));

export type WithFindings = Partial<Pick<DeployResult, 'service' | 'notes' | 'infoNotes' | 'findings'>>;

const untypedOf = ({ service, notes = [], infoNotes = [] }: WithFindings): AnyFinding[] =>
  notes.map((text) => {
    const level = infoNotes.includes(text) ? 'info' : 'note';
    return { kind: 'untyped', subject: { name: service }, level, text };
  });

export const findingsOf = (results: readonly WithFindings[]): AnyFinding[] =>
  results.flatMap((result): AnyFinding[] => result.findings ?? untypedOf(result));

/** Prints one line for findings that differ only in the subject at their start: `shop_a, shop_b: ...`. */
export function tellFindings(
  context: Pick<Context, 'tell'>,
  findings: readonly AnyFinding[],
  isVerbose = false,
): void {
  const parts = findings
    .filter(({ level }) => isVerbose || level !== 'info')
    .map(({ subject: { name } = {}, text }) =>
      name && text.startsWith(`${name}: `) ? { name, rest: text.slice(`${name}: `.length) } : { rest: text },
    );
  for (const [rest, alike] of Map.groupBy(parts, (part) => part.rest)) {
    const names = [...new Set(alike.flatMap(({ name }) => name ?? []))];
    context.tell(`note: ${oneLine(names.length > 0 ? `${names.join(', ')}: ${rest}` : rest)}`);
  }
}
