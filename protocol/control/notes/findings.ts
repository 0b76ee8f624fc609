/** Turns notes into findings by the table of notes, and findings into the fields of an answer. */

import type { Finding, FindingLevel, NoteKind } from '../../base/contract/findings.ts';
import type { DeployResult } from '../../base/contract/results.ts';
import type { State } from '../../base/state.ts';
import { type Change, noOpChange } from '../guards/change.ts';
import { NOTE_IF_NEW, NOTE_TABLE } from './index.ts';
import type { NotePhase, StepWithResult } from './note.ts';

export type NoteFields = Pick<DeployResult, 'notes' | 'infoNotes' | 'findings'>;
type Subject = Finding['subject'];

const KINDS = Object.keys(NOTE_TABLE) as NoteKind[];

/** Returns the fields of an answer for these findings, or no fields if there are no findings. */
export function toNoteFields(all: readonly Finding[]): NoteFields {
  if (all.length === 0) return {};
  // The kinds of guards are not in the list, so they come first.
  const rank = ({ kind }: Finding): number => KINDS.indexOf(kind as NoteKind);
  const findings = all.toSorted((a, b) => rank(a) - rank(b));
  const notes = findings.map(({ text }) => text);
  const infoNotes = findings.filter(({ level }) => level === 'info').map(({ text }) => text);
  return infoNotes.length > 0 ? { notes, infoNotes, findings } : { notes, findings };
}

export function noteFindings(
  kind: NoteKind,
  subject: Subject,
  texts: readonly string[],
  isOld = false,
): Finding[] {
  const [listed] = NOTE_TABLE[kind];
  const level: FindingLevel = listed === NOTE_IF_NEW ? 'note' : listed;
  return texts.map((text) => ({ kind, subject, level: isOld ? 'info' : level, text }));
}

export function addFindings(result: DeployResult, findings: readonly Finding[]): void {
  Object.assign(result, toNoteFields([...(result.findings ?? []), ...findings]));
}

/** A finding about a whole change has its stack as the subject, if there is one. */
export const findingSubject = (service: string, stack?: string | null): Subject =>
  stack ? { type: 'stack', name: stack } : { type: 'service', name: service };

/**
 * Adds notes to a result. `isOld`: they were true before the change. `stack`: they concern this whole stack.
 */
export function addNotes(
  result: DeployResult | undefined,
  kind: NoteKind,
  texts: readonly string[],
  { stack, isOld }: { stack?: string | null | undefined; isOld?: boolean } = {},
): void {
  if (result) addFindings(result, noteFindings(kind, findingSubject(result.service, stack), texts, isOld));
}

/** Adds the notes of one moment to the results, which begin with those of the change's services. */
export type NoteAdder = (moment: NotePhase, results: readonly DeployResult[]) => void;

/** Call this before the change is written, since it looks at the present state. */
export function prepareChangeNotes(state: State, change: Change): NoteAdder {
  const asBefore: Change = { ...change, ...noOpChange(change), removed: [] };
  const lines = KINDS.flatMap((kind) => {
    const [level, origins, moment, find] = NOTE_TABLE[kind];
    if (!find || !origins?.includes(change.origin)) return [];
    const early = moment === 'before' ? find(state, change) : null;
    const old =
      level === NOTE_IF_NEW && early?.length !== 0 ? find(state, asBefore).map(({ text }) => text) : [];
    return { kind, level, moment, find, early, old };
  });
  return (now, results) => {
    const services = stepsOf(state, change, results);
    for (const { kind, level, find, early, old } of lines.filter(({ moment }) => moment === now)) {
      const told = new Set<string>();
      for (const { text, at } of early ?? find(state, { ...change, services })) {
        if (told.has(text)) continue;
        told.add(text);
        const stack = at === undefined ? change.stack : null;
        const isOnlyRestarted = (at ?? 0) >= change.services.length;
        const isOld = level === NOTE_IF_NEW && (isOnlyRestarted || old.includes(text));
        addNotes(services[at ?? 0]?.result, kind, [text], { stack, isOld });
      }
    }
  };
}

/** Gives each step its result, and adds a step for each restarted dependant. */
function stepsOf(state: State, { services }: Change, results: readonly DeployResult[]): StepWithResult[] {
  return results.flatMap((result, at) => {
    const held = state.services.get(result.id);
    const step = services[at] ?? (held && { held, spec: held.spec });
    return step && result.result !== 'removed' ? { ...step, result } : [];
  });
}
