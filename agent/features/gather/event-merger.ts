/**
 * Merges the events of several hosts into one list without duplicates. Events are duplicates if they have the
 * same id, or the same topic at about the same time.
 */
import type { EventInfo } from '../../../protocol/base/contract/api.ts';
import { hlcWall } from '../../../protocol/base/time.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';
import { compareEvents } from '../../loop/events.ts';

export interface EventMerger {
  add(event: MeshEvent, teller: string): void;
  /** returns events that have waited at least this long, oldest first, each once */
  take(delayMs?: number): EventInfo[];
}

/**
 * Events with the same topic within this time are duplicates: all hosts learn of a failure or a return within
 * seconds.
 */
const SAME_MS = 30_000;
/** Most events remembered to detect duplicates. A single host keeps far fewer. */
const MAX_KNOWN = 50_000;
const MAX_OF_TOPIC = 200;

interface Chapter {
  event: MeshEvent;
  seenBy: Set<string>;
  /** arrival time, by this host's monotonic clock */
  heardAt: number;
}

export function createEventMerger(): EventMerger {
  const known = new Map<string, Chapter>();
  const topics = new Map<string, Chapter[]>();
  let untold: Chapter[] = [];

  /**
   * Finds the event of this topic that is nearest in time and that `teller` has not reported yet. A second
   * report by the same host is a new occurrence.
   */
  function ofTopic({ topic, stamp }: MeshEvent, teller: string): Chapter | undefined {
    const apartMs = (chapter: Chapter): number => Math.abs(hlcWall(stamp) - hlcWall(chapter.event.stamp));
    return topics
      .get(topic ?? '')
      ?.filter((chapter) => apartMs(chapter) < SAME_MS && !chapter.seenBy.has(teller))
      .sort((a, b) => apartMs(a) - apartMs(b))[0];
  }

  function remember(chapter: Chapter): void {
    const { id, topic } = chapter.event;
    known.set(id, chapter);
    if (known.size > MAX_KNOWN) known.delete(known.keys().next().value ?? '');
    if (topic !== null) topics.set(topic, [...(topics.get(topic) ?? []), chapter].slice(-MAX_OF_TOPIC));
  }

  return {
    add(event, teller) {
      const same = known.get(event.id) ?? ofTopic(event, teller);
      if (same) {
        same.seenBy.add(teller);
        known.set(event.id, same);
        const isBetter = compareEvents(event, same.event) < 0 || event.text.length > same.event.text.length;
        if (Boolean(event.user) === Boolean(same.event.user) ? isBetter : event.user) {
          same.event = { ...event, stamp: Math.min(event.stamp, same.event.stamp) };
        }
        return;
      }
      const chapter = { event, seenBy: new Set([teller]), heardAt: performance.now() };
      untold.push(chapter);
      remember(chapter);
    },
    take(delayMs = 0) {
      const now = performance.now();
      const ripe = untold.filter(({ heardAt }) => now - heardAt >= delayMs);
      untold = untold.filter(({ heardAt }) => now - heardAt < delayMs);
      return ripe.sort((a, b) => compareEvents(a.event, b.event)).map(infoOf);
    },
  };
}

function infoOf({ event, seenBy }: Chapter): EventInfo {
  const { stamp, topic: _, ...rest } = event;
  return { ...rest, at: new Date(hlcWall(stamp)).toISOString(), seenBy: [...seenBy].sort() };
}
