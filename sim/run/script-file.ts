/**
 * Reads and writes a recording as JSON with one event a line, so that people can read and compare it. The
 * files in test/script/seeds are runs that once failed; every invariant must hold in them.
 */
import { readFileSync } from 'node:fs';
import { integer, list, object, plainObject, ShapeError, text } from '../../protocol/base/wire/shape.ts';
import type { Recording } from './event.ts';
import { type Plan, planOf } from './plan.ts';

export interface ScriptFile {
  /** the invariant that it broke when it was found */
  invariant: string;
  /** the failure at that time, in one line */
  found: string;
  recording: Recording;
}

export function scriptText({ invariant, found, recording }: ScriptFile): string {
  const events = recording.events.map((event) => `    ${JSON.stringify(event)}`);
  return `{
  "invariant": ${JSON.stringify(invariant)},
  "found": ${JSON.stringify(found)},
  "options": ${JSON.stringify(recording.options)},
  "events": [
${events.join(',\n')}
  ]
}
`;
}

/** Reads a file. Throws a one-line error that names the file and its fault. */
export function readScript(path: string): ScriptFile {
  try {
    return parseScript(JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    throw new Error(`${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

const events = list(
  object({ atMs: (value, path): number => finite(value, path), what: text(100), args: plainObject }),
  1_000_000,
);

function parseScript(value: unknown): ScriptFile {
  const file = plainObject(value, 'file');
  return {
    invariant: text(500)(file.invariant, 'invariant'),
    found: text(5_000)(file.found, 'found'),
    recording: {
      options: parsePlan(plainObject(file.options, 'options')),
      events: events(file.events, 'events'),
    },
  };
}

/** Reads the options. An option that is newer than the file is off. */
function parsePlan(given: Record<string, unknown>): Plan {
  const seed = integer()(given.seed, 'options.seed');
  const model = planOf(seed);
  const neutral = Object.entries(model).map(([name, value]): [string, unknown] => [
    name,
    Array.isArray(value) ? [] : typeof value === 'number' ? 0 : typeof value === 'boolean' ? false : value,
  ]);
  const merged = { ...Object.fromEntries(neutral), ...given };
  for (const [name, value] of Object.entries(model)) {
    const found = Reflect.get(merged, name);
    if (typeof found !== typeof value || Array.isArray(found) !== Array.isArray(value))
      throw new ShapeError(`options.${name}: is not as in the options that a run prints`);
  }
  return Object.assign(model, merged);
}

function finite(value: unknown, path: string): number {
  if (typeof value === 'number' && Number.isFinite(value) && value >= 0) return value;
  throw new ShapeError(`${path}: must be a number from 0`);
}
