/** `npm test long --changed` picks the topics that a change touches. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { topicsOf, usedByTopic } from '../changed.ts';
import { foldersOf, testFilesIn, topicsIn } from '../plan.ts';
import { SLOW_TOPICS, TOPICS, UNTESTED, VM } from '../topics.ts';

const ROOT = join(import.meta.dirname, '../..');
const known = topicsIn(foldersOf(testFilesIn(ROOT)));
const uses = new Map([...known, VM].map((topic) => [topic, usedByTopic(ROOT, topic)]));
const picked = (...files: string[]): string[] => [...topicsOf(files, uses).keys()];
const allButVm = known.filter((topic) => topic !== VM);

it('has a row for each topic, and only paths that exist', () => {
  expect(Object.keys(TOPICS).sort()).toEqual([...uses.keys()].sort());
  expect(known).toEqual(expect.arrayContaining(SLOW_TOPICS));
  const paths = [...Object.values(TOPICS).flat(), ...UNTESTED];
  expect(paths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
});

it.each([
  ['agent/drivers/notify/new.ts', ['duties']],
  ['test/long/machines/machines.test.ts', ['machines']],
  ['test/long/machines/new.sh', ['machines']],
  ['docs/from-swarm.md', ['docker-api']],
  ['README.md', [VM]],
])('%s picks %s', (file, topics) => {
  expect(picked(file)).toEqual(topics);
});

it('picks no topic for docs, other tests and the runner', () => {
  const docs = ['docs/how-it-works.md', 'docs/images/new.png', 'agent/drivers/network/README.md'];
  expect(picked(...docs, 'test/hosts/volumes.test.ts', 'test/style/rule.ts', 'test/all.ts')).toEqual([]);
});

it.each(['agent/new/part.ts', 'protocol/base/state.ts', 'vitest.config.ts'])(
  '%s, which no row names, picks all topics but vm',
  (file) => {
    expect(picked(file).filter((topic) => topic !== VM)).toEqual(allButVm);
    expect(picked('agent/new/part.ts')).not.toContain(VM);
  },
);

it('picks all topics for a source that only the row of vm names', () => {
  expect(picked('package.json').sort()).toEqual([...uses.keys()].sort());
});

it.each([
  ['test/long/upgrade/released.ts', 'trust'],
  ['test/hosts/cgroups.ts', 'machines'],
  ['test/hosts/apps/python/setup.sh', 'apps'],
])('the helper %s picks its users, such as %s, and not all topics', (file, topic) => {
  expect(picked(file)).toContain(topic);
  expect(picked(file)).not.toContain('hostile');
});

it('gives one reason for each topic, and counts the other files', () => {
  const reasons = topicsOf(['agent/drivers/notify/a.ts', 'agent/drivers/notify/b.ts'], uses);
  expect([...reasons.values()]).toEqual(['agent/drivers/notify/a.ts is among its sources (and 1 more)']);
});
