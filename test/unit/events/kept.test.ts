/** Storing events of one host, and merging those of several hosts. */
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createEventMerger } from '../../../agent/features/gather/event-merger.ts';
import { eventsFolder, openEventRing } from '../../../agent/loop/events.ts';
import { hlcFromWall } from '../../../protocol/base/time.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';

const NOTHING = { topic: null, service: null, serviceId: null, task: null, from: null, by: null };

const event = (wall: number, over: Partial<MeshEvent> = {}): MeshEvent => ({
  ...NOTHING,
  id: `a/${wall}`,
  stamp: hlcFromWall(wall),
  kind: 'host.failed',
  host: 'x',
  hostId: 'x1',
  detail: null,
  caller: null,
  user: null,
  cause: null,
  text: `x failed at ${wall}`,
  ...over,
});

describe('the stored events of one host', () => {
  let dir: string;
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'shoal-events-'));
  });
  afterEach(() => rmSync(dir, { recursive: true, force: true }));

  const open = (bounds = { events: 100, fileBytes: 4_000 }, log: () => void = () => undefined) =>
    openEventRing(dir, log, bounds);
  const texts = (ring: ReturnType<typeof open>): string[] => ring.since(0).map(({ text }) => text);

  it('survive a restart, a cut line and a wrong one', async () => {
    const ring = open();
    for (const wall of [3_000, 1_000, 2_000]) ring.add(event(wall));
    await ring.close();
    appendFileSync(join(eventsFolder(dir), 'events.jsonl'), '{"id": 7}\n{"id":"a/4","stam');
    const again = open();
    expect(texts(again)).toEqual(['x failed at 1000', 'x failed at 2000', 'x failed at 3000']);
    expect(again.since(2_000)).toHaveLength(2);
    // A new event after the cut line must not be lost.
    again.add(event(5_000));
    await again.close();
    expect(texts(open())).toContain('x failed at 5000');
  });

  it('stay within their limits, in memory and on disk', async () => {
    const ring = open();
    for (let wall = 1; wall <= 500; wall += 1) {
      ring.add(event(wall));
      if (wall % 10 === 0) await ring.close();
    }
    await ring.close();
    expect(texts(ring)).toHaveLength(100);
    expect(texts(ring)[0]).toBe('x failed at 401');
    const sizes = readdirSync(eventsFolder(dir)).map((file) => statSync(join(eventsFolder(dir), file)).size);
    expect(sizes).toHaveLength(2);
    expect(Math.max(...sizes)).toBeLessThan(4_000 + 10 * 300);
    expect(texts(open()).at(-1)).toBe('x failed at 500');
  });

  it('contain each event once, and are kept in memory if the folder cannot be written', async () => {
    rmSync(dir, { recursive: true });
    appendFileSync(dir, 'a file in its place');
    let complaints = 0;
    const ring = open(undefined, () => {
      complaints += 1;
    });
    const heard: string[] = [];
    ring.onAdded(({ text }) => heard.push(text));
    for (const wall of [1, 1, 2]) ring.add(event(wall));
    await ring.close();
    ring.add(event(3));
    await ring.close();
    expect(heard).toEqual(['x failed at 1', 'x failed at 2', 'x failed at 3']);
    expect(complaints).toBe(1);
  });
});

describe('merged events of several hosts', () => {
  it('count as one if two hosts report them within seconds, and as two if one host does', () => {
    const story = createEventMerger();
    const topic = 'host.failed/x1';
    // Add the events of one host after the other, as they arrive.
    story.add(event(10_000, { id: 'a/1', topic }), 'a');
    story.add(event(15_000, { id: 'a/2', topic }), 'a');
    story.add(event(10_400, { id: 'b/1', topic }), 'b');
    story.add(event(15_100, { id: 'b/2', topic }), 'b');
    story.add(event(90_000, { id: 'c/1', topic }), 'c');
    expect(story.take().map(({ at, seenBy }) => [Date.parse(at), seenBy])).toEqual([
      [10_000, ['a', 'b']],
      [15_000, ['a', 'b']],
      [90_000, ['c']],
    ]);
    expect(story.take()).toEqual([]);
  });

  it('are in order of stamps, without repeats', () => {
    const story = createEventMerger();
    for (const wall of [5, 3, 4]) story.add(event(wall), 'a');
    expect(story.take().map(({ text }) => text)).toEqual(['x failed at 3', 'x failed at 4', 'x failed at 5']);
    story.add(event(3), 'b');
    expect(story.take()).toEqual([]);
  });
});
