/** The limit of a pause is told before it is met, and a pause that cannot fit becomes rare (rule M5). */

import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { shorterPauseAdvice, supportsReflinks } from '../../../agent/data/mirror/advice.ts';
import { PauseTooLong, whileFrozen } from '../../../agent/data/mirror/pause.ts';
import { longPauseBackoffMs } from '../../../agent/data/standby/send.ts';
import { lastPauseOf } from '../../../agent/data/volumes/last-pause.ts';
import type { Engine } from '../../../agent/drivers/engine/engine.ts';
import { readStandbyLabels } from '../../../protocol/base/formats/standby.ts';
import { commandOk, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { database, problemsAt, story } from './story.ts';

const LONG = { copies: 1, everyMs: 2_000, maxPauseMs: 10_000 };

it('notes each pause, with advice from half of the limit on', async () => {
  async function pause(agoMs: number, isCaptured = true) {
    const freeze = { sinceMs: Date.now() - agoMs, thaw: async () => undefined, check: async () => undefined };
    const engine = { freezeWriters: async () => freeze } as unknown as Engine;
    const wanted = { volumes: ['data'], limitMs: 600_000, advice: () => 'use xfs' };
    const error = await whileFrozen(engine, wanted, async () => isCaptured).then(
      () => null,
      (thrown) => thrown,
    );
    return [lastPauseOf(engine, 'data')?.advice, error instanceof PauseTooLong];
  }
  expect([await pause(0), await pause(300_000), await pause(0, false)]).toEqual([
    [undefined, false],
    ['use xfs', false],
    ['use xfs', true],
  ]);
});

it.skipIf(supportsReflinks(tmpdir()))('advises by the cause', () => {
  const paused = {
    host: 'h1',
    volumes: ['data'],
    folders: [tmpdir()],
    bytes: 4e9,
    lookMs: 10,
    isStandby: true,
  };
  expect(shorterPauseAdvice(paused, 1_500)).toContain('`shoal host volumes h1 20G`, or raise `max_pause`');
  expect(shorterPauseAdvice({ ...paused, volumes: ['/srv/data'] }, 1_500)).toMatch(
    /^on \w+ .*put \/srv\/data on xfs or btrfs$/,
  );
  expect(shorterPauseAdvice({ ...paused, lookMs: 1_200 }, 1_500)).toContain('reduce the number of files');
});

it('doubles the wait after each pause that was given up, up to an hour', () => {
  const minutes = [1, 2, 3, 7, 2_000].map(
    (count) => longPauseBackoffMs(count, { everyMs: 60_000, maxPauseMs: undefined }) / 60_000,
  );
  expect(minutes).toEqual([1, 2, 4, 60, 60]);
});

it('passes `max_pause` to the agent, and makes a warning a problem on each host until it ends', () => {
  const { mesh, primary, standbyHost } = story(2, LONG);
  expect(stateOf(primary).standbys.sends).toMatchObject([{ maxPauseMs: 10_000 }]);
  commandOk(mesh, primary, { command: 'standbySent', volumes: ['data'], error: null, warning: 'use xfs' });
  expect(stateOf(primary).standbys.warnings.get('data')).toBe('use xfs');
  // The simulated agent reports each sync without a warning.
  const { warnings } = stateOf(primary).standbys;
  warnings.get = () => 'use xfs';
  runFor(mesh, 3_000);
  expect(problemsAt(standbyHost, 'long-pause')).toMatchObject([{ severity: 'warning', cause: 'use xfs' }]);
  warnings.get = () => undefined;
  runFor(mesh, 3_000);
  expect(problemsAt(standbyHost, 'long-pause')).toEqual([]);
});

it('keeps `max_pause` in a label of its own', () => {
  const spec = database(LONG, ['data']);
  expect(spec.Labels).toEqual({ 'shoal.copies': 'data:copies=1,every=2s', 'shoal.max-pause': 'data=10s' });
  for (const wrong of ['data', 'data=0s', 'data=1h', 'other=5s'])
    expect(readStandbyLabels({ ...spec.Labels, 'shoal.max-pause': wrong })).toMatch(
      /^label shoal.max-pause: /,
    );
});
