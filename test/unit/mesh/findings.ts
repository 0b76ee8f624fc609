/** Matches a finding by its kind, and by the names that it must give, so that its words may change. */
import { expect } from 'vitest';
import type { FileNote } from '../../../cli/compose/report.ts';
import type { FindingKind } from '../../../protocol/base/contract/findings.ts';

export const finding = (kind: FindingKind, names: RegExp | string = ''): unknown =>
  expect.objectContaining({ kind, text: expect.stringMatching(names) });

export const fileNote = (kind: FileNote['kind'], names: RegExp | string = ''): unknown =>
  expect.objectContaining({ kind, message: expect.stringMatching(names) });

/**
 * Returns a line `[kind] text` for each finding or refusal anywhere in an answer, which may be given as JSON.
 */
export function told(answer: unknown): string {
  function linesOf(value: unknown): string[] {
    if (typeof value !== 'object' || value === null) return [];
    const { kind, level, text, code, message } = Object(value);
    if (kind === 'unconfirmed') return Object(value).findings.flatMap(linesOf);
    if (code && message) return [kind ? `[${kind}] ${message}` : message];
    return level && text ? [`[${kind}] ${text}`] : Object.values(value).flatMap(linesOf);
  }
  return linesOf(typeof answer === 'string' ? JSON.parse(answer) : answer).join('\n');
}

/** Matches a line of `told` that has this kind, and these names in this order. */
export function ofKind(kind: FindingKind, ...names: string[]): RegExp {
  const parts = [`[${kind}]`, ...names].map((part) => part.replace(/[^\w ]/g, '\\$&'));
  return new RegExp(parts.join('.*'));
}
