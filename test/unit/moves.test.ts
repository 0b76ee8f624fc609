/** The syncs of a move, and the list of broken moves. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { syncUntilShort } from '../../agent/data/move/by-blocks.ts';
import { mergePartialMoves } from '../../agent/data/move/call-partial.ts';
import { openPartialMoveStore } from '../../agent/data/move/partial-moves.ts';

const HOUR_MS = 3_600_000;

it.each([
  ['a short first sync is enough', [300, 1], 300],
  ['syncs go on until one is short', [60_000, 9_000, 2_000, 700, 1], 700],
  ['syncs end when the tasks write as fast as they are copied', [60_000, 20_000, 19_000, 1], 19_000],
])('%s', async (_name, syncs, lastMs) => {
  expect(await syncUntilShort(async () => syncs.shift()!)).toBe(lastMs);
  expect(syncs).toEqual([1]);
});

it('a target deletes a broken move after a day, also if its agent died in it, and never one under way', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-moves-'));
  const removed: string[] = [];
  const open = () =>
    openPartialMoveStore(join(folder, 'moves.json'), 'self', async (volume) => void removed.push(volume));
  vi.useFakeTimers();
  const killed = open();
  killed.begin(['broken'], 'self');
  killed.begin(['sent'], 'other')(false);
  killed.begin(['done'], 'self')(true);
  killed.close();
  const moves = open();
  onTestFinished(() => {
    moves.close();
    vi.useRealTimers();
    rmSync(folder, { recursive: true });
  });
  moves.begin(['slow'], 'self');
  const later = async (hours: number): Promise<void> => {
    vi.setSystemTime(Date.now() + hours * HOUR_MS);
    await vi.advanceTimersByTimeAsync(61_000);
  };
  await later(23);
  expect(moves.list().map(({ volume }) => volume)).toEqual(['broken', 'sent']);
  await later(1);
  expect([moves.list(), removed]).toEqual([[], ['broken']]);
  await expect(moves.drop('slow', 'self')).rejects.toThrow('slow is being moved');
});

it('a broken move is listed by the word of its target, and by that of its source if the target is silent', () => {
  const to = (host: string) => ({ volume: 'db', host, untilMs: 1 });
  const asked = [
    { host: 'source', answer: [to('has all'), to('silent'), to('not asked'), to('has some')] },
    { host: 'has all', answer: [] },
    { host: 'silent', reason: 'it has failed' },
    { host: 'has some', answer: [to('has some')] },
  ];
  expect(mergePartialMoves(asked).map(({ host }) => host)).toEqual(['silent', 'not asked', 'has some']);
});
