/** Plays named scenarios: the transcripts of test/script, and the recordings in test/script/seeds. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { parseScript } from '../script/parse.ts';
import { runScript } from '../script/runner.ts';
import { addLines, type Line, type Timeline } from '../timeline/timeline.ts';
import { watch } from '../timeline/watch.ts';
import { type Common, UsageError } from './arguments.ts';
import { say, showPage, showTimelineOf } from './show.ts';
import { BANK } from './small.ts';

const FOLDER = join(BANK, '..');
const NEAREST = 3;

/**
 * Finds the file of a scenario. If there is none, throws a UsageError with the nearest names and all names.
 */
export function scenarioFile(name: string): string {
  const files = [...filesIn(FOLDER, '.txt'), ...filesIn(BANK, '.json')];
  const found = files.find((file) => nameOf(file).toLowerCase() === name.toLowerCase());
  if (found) return found;
  const names = files.map(nameOf).sort();
  const near = names
    .map((other) => ({ other, far: distance(name.toLowerCase(), other.toLowerCase()) }))
    .sort((a, b) => a.far - b.far)
    .slice(0, NEAREST);
  throw new UsageError(
    `--scenario: there is no '${name}'; nearest: ${near.map(({ other }) => other).join(', ')}; all: ${names.join(', ')}`,
  );
}

const nameOf = (file: string): string => basename(file, extname(file));

const filesIn = (folder: string, extension: string): string[] =>
  existsSync(folder)
    ? readdirSync(folder)
        .filter((file) => file.endsWith(extension))
        .map((file) => join(folder, file))
    : [];

/**
 * How different two names are: the number of characters to insert, drop or change. Characters after a typed
 * prefix cost little.
 */
function distance(typed: string, name: string): number {
  if (name.includes(typed)) return (name.length - typed.length) / name.length;
  let row = Array.from({ length: name.length + 1 }, (_, i) => i);
  for (const [i, letter] of [...typed].entries()) {
    const next = [i + 1];
    for (const [j, other] of [...name].entries())
      next.push(
        Math.min((next[j] ?? 0) + 1, (row[j + 1] ?? 0) + 1, (row[j] ?? 0) + (letter === other ? 0 : 1)),
      );
    row = next;
  }
  return row.at(-1) ?? 0;
}

/**
 * Plays a transcript and prints it, then the timeline of its mesh. Returns true if every output is as
 * written.
 */
export function runTranscript(file: string, { html, verbose }: Common): boolean {
  const text = readFileSync(file, 'utf8');
  let timeline: Timeline | null = null;
  let nowMs = (): number => 0;
  const commands: Line[] = [];
  const played = runScript(text, basename(file), {
    onMesh: (mesh) => {
      const startMs = mesh.world.now;
      nowMs = () => mesh.world.now - startMs;
      timeline = watch(mesh, { messages: verbose });
    },
    beforeCommand: (line) => commands.push({ atMs: nowMs(), host: null, kind: 'command', text: line }),
  });
  say(played.trimEnd());
  say('');
  const failures = differences(text, played);
  const result = failures.length === 0 ? 'everything comes out as written' : 'NOT as written';
  if (timeline) {
    addLines(timeline, commands);
    showTimelineOf(timeline);
    if (html !== null)
      showPage(html, timeline, {
        title: nameOf(file),
        result,
        isBad: failures.length > 0,
        failures,
        options: {},
      });
  } else say('timeline  none: its hosts are bare state machines, stepped by hand');
  say(`result    ${result}`);
  for (const line of failures) say(`  ${line}`);
  return failures.length === 0;
}

/**
 * For each block with another output than written: its line and commands, then the missing and the new lines.
 */
function differences(wanted: string, played: string): string[] {
  const blocksOf = (text: string) => parseScript(text).parts.flatMap((p) => (p.kind === 'block' ? [p] : []));
  const came = blocksOf(played);
  return blocksOf(wanted).flatMap(({ line, commands, output }, at) => {
    const now = came[at]?.output ?? [];
    if (now.join('\n') === output.join('\n')) return [];
    const lost = output.filter((text) => !now.includes(text)).map((text) => `- ${text}`);
    const fresh = now.filter((text) => !output.includes(text)).map((text) => `+ ${text}`);
    return [`line ${line}: ${commands.join('; ')}`, ...lost, ...fresh];
  });
}
