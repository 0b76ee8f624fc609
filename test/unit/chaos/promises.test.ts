/** Each promise of the chaos test has a made-up history that breaks it, and a near one that does not. */
import { describe, expect, it } from 'vitest';
import {
  type Command,
  emptyHistory,
  type History,
  type Look,
  type Order,
  type Played,
} from '../../chaos/history.ts';
import { breachesOf } from '../../chaos/promises/index.ts';
import { timelineOf } from '../../chaos/timeline.ts';

/** The time at this second of 2026-01-01 00:00 UTC. */
const s = (second: number): number => Date.UTC(2026, 0, 1) + second * 1_000;

const order = (second: number, more: Partial<Order> = {}): Order => ({
  ...{
    at: s(second),
    end: s(second) + 50,
    item: `i${second}`,
    stack: 'production',
    client: 'h1',
    way: 'domain',
  },
  ...{ outcome: 'acknowledged', signers: ['production_web', 'production_app', 'production_db'], copy: 'a' },
  ...more,
});
const command = (second: number, more: Partial<Command>): Command => ({
  ...{ at: s(second), end: s(second + 1), host: 'h1', line: 'shoal x', code: 0, output: '', claims: {} },
  ...more,
});
const look = (more: Partial<Look>): Look => ({
  ...{
    at: s(300),
    servesSince: s(290),
    items: {},
    facts: {},
    troubles: [],
    containers: [],
    volumes: [],
    agents: [],
  },
  ...more,
});
const step = (from: number, to: number, effect: Played['effect'], owns = ['production']): Played => ({
  at: s(from),
  end: s(to),
  effect,
  owns,
  round: 1,
  name: 'x',
  target: 'h1',
});
const failover = (subject: string, from: number, to: number) => ({
  ...{ at: s(100), key: 'k', subject },
  text: `it lacks the writes from 2026-01-01 00:00:${from} UTC to 2026-01-01 00:00:${to} UTC, which x has`,
});

/** Returns the numbers of the promises that a history breaks. */
const broken = (history: Partial<History>): number[] =>
  breachesOf({ ...emptyHistory(), ...history }).map(({ promise }) => Number.parseInt(promise, 10));

describe('an acknowledged order that is gone', () => {
  const lost = { orders: [order(10), order(20)], look: look({ items: { production_db: ['i10'] } }) };
  const restore = (since: number) => [
    command(30, { restores: { volumes: ['production_db'], since: s(since), kept: s(29) } }),
  ];

  it.each([
    ['nobody tells', {}, [1]],
    ['an alert names its time', { alerts: [failover('production_db', 15, 25)] }, []],
    ['an alert names a later time', { alerts: [failover('production_db', 21, 25)] }, [1]],
    ['an alert names another stack', { alerts: [failover('staging_db', 15, 25)] }, [1]],
    ['an alert names another volume', { alerts: [failover('production_uploads', 15, 25)] }, [1]],
    ['a restore goes back before it', { commands: restore(15) }, []],
    ['a restore should have kept it', { commands: restore(25) }, [1]],
    ['a restore was refused', { commands: restore(15).map((one) => ({ ...one, code: 1 })) }, [1]],
    ['its outcome was unknown', { orders: [order(20, { outcome: 'unknown' })] }, []],
  ])('%s', (_, more, promises) => expect(broken({ ...lost, ...more })).toEqual(promises));
});

it.each([
  [['staging_web'], [2]],
  [['production_app'], [2]],
  [['production_web', 'production_app', 'staging_db'], [2]],
  [['production_web'], []],
])('an answer by %s', (signers, promises) =>
  expect(broken({ orders: [order(1, { signers })] })).toEqual(promises),
);

describe('two copies of a database', () => {
  const orders = [order(1), order(30, { copy: 'b' }), order(31)];

  it.each([
    ['take turns', { orders: orders.slice(0, 2) }, []],
    ['both acknowledge', { orders }, [3]],
    ['both acknowledge in a partition', { orders, steps: [step(2, 40, 'cut')] }, [3]],
    [
      'both acknowledge while an agent is down too',
      { orders, steps: [step(2, 40, 'cut'), step(1, 40, 'silence')] },
      [],
    ],
    [
      'both acknowledge while the agent of another host is down',
      { orders, steps: [step(2, 40, 'cut'), step(1, 40, 'silence', [])] },
      [3],
    ],
  ])('%s', (_, history, promises) => expect(broken(history)).toEqual(promises));
});

describe('green', () => {
  const failing = (from: number, until = Infinity) =>
    Array.from({ length: 110 }, (_, second) =>
      order(second, second >= from && second < until ? { outcome: 'unknown' } : {}),
    );
  const verdicts = (code: number, host = 'h1') => [{ at: s(100), end: s(101), host, code }];
  const stopped = [command(5, { claims: { 'runs:production': 'no' } })];
  const started = [...stopped, command(10, { claims: { 'runs:production': 'yes' } })];

  const updated = (second: number, code: number) => ({
    orders: failing(30),
    verdicts: verdicts(0),
    commands: [command(second, { code, claims: { 'release:production': 'b' } })],
  });

  it.each([
    ['during an update', updated(100, 0), []],
    ['during an update that fails', updated(100, 1), [4]],
    ['before an update', { ...updated(103, 0), orders: failing(45) }, [4]],
    ['after an update', updated(90, 0), [4]],
    ['while the tasks of a new release may be starting', { ...updated(45, 0), orders: failing(45) }, []],
    ['while they may be starting, after a short fault', { ...updated(45, 0), orders: failing(40) }, []],
    ['once they have had their minute', updated(30, 0), [4]],
    [
      'when a second outage has just begun',
      { orders: [...failing(30, 95).slice(0, 99), ...failing(99).slice(99)], verdicts: verdicts(0) },
      [],
    ],
    ['after a minute of failures', { orders: failing(30), verdicts: verdicts(0) }, [4]],
    ['after 40 s of failures', { orders: failing(60), verdicts: verdicts(0) }, []],
    ['once the failures have ended', { orders: failing(30, 95), verdicts: verdicts(0) }, []],
    ['before the failures have ended', { orders: failing(30, 103), verdicts: verdicts(0) }, [4]],
    ['before the next order has ended', { orders: failing(30).slice(0, 101), verdicts: verdicts(0) }, []],
    ['is not shown', { orders: failing(30), verdicts: verdicts(1) }, []],
    ['on another host', { orders: failing(30), verdicts: verdicts(0, 'h2') }, []],
    ['of a stopped stack', { orders: failing(30), verdicts: verdicts(0), commands: stopped }, []],
    [
      'of a stack whose stop was refused',
      { orders: failing(30), verdicts: verdicts(0), commands: [{ ...stopped[0]!, code: 1 }] },
      [4],
    ],
    [
      'of a stack that was started again',
      { orders: failing(30), verdicts: verdicts(0), commands: started },
      [4],
    ],
  ])('%s', (_, history, promises) => expect(broken(history)).toEqual(promises));

  it.each([
    ['h1 is odd; `shoal inspect h1`', [4]],
    ['`shoal volume ls` and `shoal domains` say why; `shoal ps x`', [4]],
    ['it is late: raise `every`', []],
    ['`shoal volume accept x` clears this alert', []],
    ['it ends at 14:00', []],
  ])('with the lasting problem "%s"', (text, promises) => {
    const problems = [{ key: 'k', subject: 'h1', text, since: s(100) }];
    expect(broken({ look: look({ servesSince: s(100), troubles: problems }) })).toEqual(promises);
    expect(broken({ look: look({ troubles: problems }) })).toEqual([]);
    const young = [{ ...problems[0]!, since: s(250) }];
    expect(broken({ look: look({ servesSince: s(100), troubles: young }) })).toEqual([]);
  });
});

describe('a second command that claims 3 replicas', () => {
  it.each([
    [0, '', '3', []],
    [0, '', '2', [5]],
    [1, 'refused', '2', []],
    [1, 'refused', '3', [5]],
    [1, 'the change may have been made', '3', []],
    [null, '', '3', []],
    [null, '', '4', [5]],
  ])('ends with %s, says "%s", and %s run', (code, output, found, promises) => {
    const commands = [command(1, { claims: { n: '2' } }), command(5, { claims: { n: '3' }, code, output })];
    expect(broken({ commands, look: look({ facts: { n: found } }) })).toEqual(promises);
  });
});

it('a refused command has not changed a fact that no command had set', () => {
  const commands = [command(5, { claims: { n: '3' }, code: 1 })];
  expect(broken({ commands, first: { n: '2' }, look: look({ facts: { n: '3' } }) })).toEqual([5]);
});

it('a command that hangs has no true exit code', () => {
  expect(broken({ commands: [command(5, { code: 124 })] })).toEqual([5]);
});

it('advice that has run ends its problem', () => {
  const problems = [{ key: 'k', subject: 'h1', text: '`shoal x` clears this alert', since: s(100) }];
  expect(broken({ commands: [command(200, {})], look: look({ troubles: problems }) })).toEqual([6]);
  expect(broken({ commands: [command(50, {})], look: look({ troubles: problems }) })).toEqual([]);
});

it('a restore that keeps an order from after its time has ended with a wrong 0', () => {
  const commands = [command(30, { restores: { volumes: ['production_db'], since: s(0), kept: s(15) } })];
  const items = { production_db: ['i10', 'i20'] };
  expect(broken({ commands, orders: [order(10), order(20)], look: look({ items }) })).toEqual([5]);
});

it('a stack that does not serve after calm had no advice that works', () => {
  expect(broken({ look: look({ servesSince: null }) })).toEqual([6]);
});

describe('what piles up', () => {
  const web = { host: 'h1', task: 'production_web.1', state: 'running' };

  it.each([
    [
      'nothing',
      { containers: [web], volumes: [{ host: 'h1', name: 'staging_db-aside-20260101-000000' }] },
      [],
    ],
    ['a second container of a slot', { containers: [web, { ...web, host: 'h2' }] }, [7]],
    ['a paused container', { containers: [{ ...web, state: 'paused' }] }, [7]],
    ['a task of a drill', { containers: [{ ...web, task: 'drill_web.1' }] }, [7]],
    ['a helper', { containers: [{ ...web, task: 'shoal-restic-1' }] }, [7]],
    ['a temporary volume', { volumes: [{ host: 'h1', name: 'shoal-restore-1' }] }, [7]],
    ['memory', { agents: [{ host: 'h1', megabytes: 151 }] }, [7]],
  ])('%s', (_, more, promises) => expect(broken({ look: look(more) })).toEqual(promises));
});

it('the timeline shows what commands have printed as text', () => {
  const history = {
    ...emptyHistory(),
    orders: [order(1), order(9)],
    commands: [command(2, { output: '<b>' })],
  };
  expect(timelineOf(history, [])).toContain('<pre>&#60;b&#62;</pre>');
});

it.each([
  ['after the lock', [command(10, { claims: { lock: 'yes' } })], [8]],
  ['after a lock that has ended with 1', [command(10, { claims: { lock: 'yes' }, code: 1 })], []],
  ['before the lock has ended', [command(20, { claims: { lock: 'yes' } })], []],
  [
    'after it was opened',
    [command(10, { claims: { lock: 'yes' } }), command(15, { claims: { lock: 'no' }, code: 1 })],
    [],
  ],
])('a stranger gets in %s', (_, commands, promises) => {
  expect(broken({ commands, entries: [{ client: 'h1', at: s(20), end: s(21) }] })).toEqual(promises);
});
