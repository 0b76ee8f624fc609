/** Prints one run for a person: options, phases, result and timeline. Writes the page if asked. */
import { writeFileSync } from 'node:fs';
import type { Recording } from '../run/event.ts';
import type { Plan } from '../run/plan.ts';
import { invariantsOf, type Verdict } from '../run/verdict.ts';
import { type PageFacts, pageOf } from '../timeline/html.ts';
import { printTimeline, type Timeline } from '../timeline/timeline.ts';
import { replayWatched } from '../timeline/watched.ts';
import { START_MS } from '../world/world.ts';
import type { Common } from './arguments.ts';

export const say = (line: string): void => void process.stdout.write(`${line}\n`);

const WIDTH = 120;

export function showOptions(plan: Plan): void {
  say('options');
  for (const [name, value] of Object.entries(plan))
    say(`  ${name.padEnd(16)} ${Array.isArray(value) ? value.join(', ') || 'none' : String(value)}`);
}

export function showResult({ failures, outcome }: Verdict): void {
  if (outcome) {
    const { plan, mesh, settledMs, digest, recording } = outcome;
    const seconds = (ms: number): string => `${Math.round(ms / 100) / 10} s`;
    say(`safety    ${seconds(plan.chaosMs)} of faults, ${recording.events.length} events`);
    const settled = `${failures.length > 0 ? 'not settled' : 'settled'} after ${seconds(settledMs)}`;
    say(`liveness  ${settled}; ${seconds(mesh.world.now - START_MS)} in all`);
    say(`digest    ${digest}`);
  }
  if (failures.length === 0) return say('result    every invariant holds');
  say(`result    BROKEN: ${invariantsOf(failures).join(', ')}`);
  for (const failure of failures) say(`pending   ${failure}`);
}

/** Plays the recording again under watch, prints its timeline, and writes the page if asked. */
export function showTimeline(recording: Recording, title: string, { html, verbose }: Common): Verdict {
  const { timeline, verdict } = replayWatched(recording, { messages: verbose });
  say('');
  showTimelineOf(timeline);
  if (html === null) return verdict;
  const broken = invariantsOf(verdict.failures);
  showPage(html, timeline, {
    title,
    result: broken.length > 0 ? `broken: ${broken.join(', ')}` : 'every invariant holds',
    isBad: broken.length > 0,
    failures: verdict.failures,
    options: { ...recording.options },
  });
  return verdict;
}

export function showTimelineOf(timeline: Timeline): void {
  for (const line of printTimeline(timeline, process.stdout.columns ?? WIDTH)) say(line);
  say('');
}

export function showPage(html: string, timeline: Timeline, facts: PageFacts): void {
  writeFileSync(html, pageOf(timeline, facts));
  say(`page      ${html}`);
}
