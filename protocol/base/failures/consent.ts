/** The one kind of consent: a harmful change is refused unless its request confirms each finding. */

import type { Failure } from '../contract/errors.ts';
import type { Finding } from '../contract/findings.ts';
import { hashText } from '../random.ts';

export const CONFIRM_ALL = 'all';

/**
 * Returns a finding that needs consent. Its id follows from the text, so a confirmation covers just what was
 * shown. The text must therefore not contain anything that changes by itself, such as an age.
 */
export function question(kind: Finding['kind'], subject: Finding['subject'], text: string): Finding {
  return { kind, subject, level: 'ask', text, id: hashText(text, 12) };
}

/** Lists the findings that need consent, and that `confirm` does not cover. */
export function unconfirmedOf(findings: readonly Finding[], confirm: string | undefined): Finding[] {
  if (confirm === CONFIRM_ALL) return [];
  const ids = confirm?.split(',') ?? [];
  return findings.filter(({ level, id = '' }) => level === 'ask' && !ids.includes(id));
}

export const joinFindings = (findings: readonly Finding[]): string =>
  findings.map(({ text }) => text).join('. ');

/** Today's clients word this refusal themselves, so its advice is for older ones and for the API. */
export function refuseUnconfirmed(all: readonly Finding[], confirm: string | undefined): Failure | null {
  const findings = unconfirmedOf(all, confirm);
  if (findings.length === 0) return null;
  const advice = 'To confirm, use the latest `shoal` command with --yes, or add confirm=all to the query';
  return { code: 'BAD_SPEC', message: `${joinFindings(findings)}. ${advice}`, kind: 'unconfirmed', findings };
}
