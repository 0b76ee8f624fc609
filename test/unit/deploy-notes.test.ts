/** Plain notes get levels, and equal notes of several services are joined. */
import { expect, it } from 'vitest';
import { findingsOf, tellFindings } from '../../cli/follow/findings.ts';

it('equal notes are said once, with all their services', () => {
  const told: string[] = [];
  const results = ['a_web', 'a_db'].map((service) => ({
    service,
    notes: [`${service}: it waits`, 'no service'],
  }));
  tellFindings({ tell: (line) => told.push(line) }, findingsOf(results));
  expect(told).toEqual(['note: a_web, a_db: it waits', 'note: no service']);
});

it('an answer without findings still tells information from notes', () => {
  const findings = findingsOf([{ notes: ['one', 'two'], infoNotes: ['two'] }]);
  expect(findings.map(({ level }) => level)).toEqual(['note', 'info']);
});
