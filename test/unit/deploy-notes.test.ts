/** The notes of an agent of 0.5 get levels, and equal notes of several services are joined. */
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

it('the note of 0.5 on a lost mount is a question', () => {
  const lost =
    'a_web no longer mounts a_data at /data, so it finds none of those files there. They are not deleted';
  const findings = findingsOf([{ notes: [lost, 'one', 'two'], infoNotes: ['two'] }]);
  expect(findings.map(({ level }) => level)).toEqual(['ask', 'note', 'info']);
});
