/**
 * The map says that a lost host's tasks are served again only when they are, and measures from its last sign
 * of life.
 */
import { expect, test } from 'vitest';
import {
  isAllServed,
  NO_WATCH,
  summarizeLosses,
  updateWatch,
} from '../../cli/console/page/screens/map/losses.ts';
import type { HostState, TaskInfo } from '../../protocol/base/contract/api.ts';
import { freshnessOf, hostOf, meshOf, taskOf } from '../console/made-up.ts';

type Hosts = Record<string, [HostState, heardMsAgo: number] | 'self'>;
type Line = [ms: number, Hosts, tasks: [name: string, host: string | null, state?: TaskInfo['state']][]];

/** Returns the story after the last line. */
function told(...lines: Line[]) {
  const watch = lines.reduce((before, [ms, hosts, tasks]) => {
    const mesh = meshOf(
      Object.entries(hosts).map(([name, is]) =>
        hostOf(name, is === 'self' ? { self: true } : { state: is[0], heardMsAgo: is[1] }),
      ),
      tasks.map(([name, host, state]) => taskOf(name, host, state && { state })),
    );
    return updateWatch(before, mesh, freshnessOf(mesh), 1e12 + ms);
  }, NO_WATCH);
  const story = summarizeLosses(watch.losses);
  return (
    story && [story.hosts.join(), story.took ?? `waits: ${story.waiting.map(({ name }) => name)}`].join(' ')
  );
}

const h2 = (state: HostState, heardMsAgo: number): Hosts => ({ h1: 'self', h2: [state, heardMsAgo] });
const before: Line = [2000, h2('alive', 2000), [['web.1', 'h2']]];
const failed: Line = [3000, h2('failed', 3000), [['web.1', null]]];
const served: Line = [4100, h2('failed', 4100), [['web.1', 'h1']]];

test('the time runs from the last sign of life until the task runs, and then stands', () => {
  expect(told(before, failed)).toBe('h2 waits: web.1');
  expect(told(before, failed, [3500, h2('failed', 3500), [['web.1', 'h1', 'starting']]])).toBe(
    'h2 waits: web.1',
  );
  expect(told(before, failed, served, [6000, h2('failed', 6000), served[2]])).toBe('h2 after 4.1 s');
});

test('a database that waits for its data keeps the story open', () => {
  expect(
    told(
      [
        0,
        h2('alive', 0),
        [
          ['web.1', 'h2'],
          ['db.1', 'h2'],
        ],
      ],
      [
        3000,
        h2('failed', 3000),
        [
          ['web.1', 'h1'],
          ['db.1', null],
        ],
      ],
    ),
  ).toBe('h2 waits: db.1');
});

test("the loss of the console's own host counts from its last sign, by whichever host saw it", () => {
  const own: Line = [0, { h1: ['alive', 0], h2: 'self' }, before[2]];
  const changed: Line = [1500, h2('alive', 1000), before[2]];
  expect(told(own, changed, failed, served)).toBe('h2 after 3.6 s');
  expect(told(own, served)).toBe('h2 after at most 4.1 s');
});

test('a host that the answering one hears seldom is not measured from an old sign', () => {
  const lines = [before, failed, served].map(
    ([ms, hosts, tasks]): Line => [ms, h2(hosts.h2![0] as HostState, ms + 60_000), tasks],
  );
  expect(told(...lines)).toBe('h2 2.1 s after the loss was noticed');
});

test('a silent agent whose tasks still serve is no loss, and neither is a host that has returned', () => {
  expect(told(before, [3000, h2('agent-down', 3000), before[2]])).toBeNull();
  expect(told(before, [3000, h2('agent-down', 3000), failed[2]])).toBe('h2 waits: web.1');
  expect(told(before, failed, [4000, h2('alive', 0), before[2]])).toBeNull();
});

test('the claim ends when a task that had moved fails', () => {
  expect(told(before, failed, served, [5000, h2('failed', 5000), [['web.1', 'h1', 'failed']]])).toBeNull();
});

test('a global service is served if it runs on another host', () => {
  const both: Line = [
    0,
    h2('alive', 0),
    [
      ['log.h1', 'h1'],
      ['log.h2', 'h2'],
    ],
  ];
  expect(told(both, [3000, h2('failed', 3000), [['log.h1', 'h1']]])).toBe('h2 after 3.0 s');
  expect(told(both, [3000, h2('failed', 3000), [['log.h1', 'h1', 'starting']]])).toBe('h2 waits: log.h2');
});

test('two losses at once are one story, which ends with the last task', () => {
  const at = (ms: number, state: HostState, first: string | null, second: string | null): Line => [
    ms,
    { ...h2(state, ms), h3: [state, ms] },
    [
      ['web.1', first],
      ['web.2', second],
    ],
  ];
  const lines = [at(0, 'alive', 'h2', 'h3'), at(3000, 'failed', 'h1', null)];
  expect(told(...lines)).toBe('h2,h3 waits: web.2');
  expect(told(...lines, at(5000, 'failed', 'h1', 'h1'))).toBe('h2,h3 after 5.0 s');
});

test.each([
  ['alive', true],
  ['agent-down', false],
] as const)('with a task on a host that is %s, everything is served: %s', (state, expected) => {
  const hosts = [hostOf('h1'), hostOf('h2', { state: 'failed' }), hostOf('h3', { state })];
  expect(isAllServed(meshOf(hosts, [taskOf('web.1', 'h1'), taskOf('db.1', 'h3')]))).toBe(expected);
});
