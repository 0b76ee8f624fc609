/**
 * Tests the console in Chromium against three real agents. All files in `cases/` share them, in the order of
 * their names: each deploys a stack of its own and leaves all hosts active. The loss of hosts comes last.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect } from 'vitest';
import { ensureChromium } from './chromium.ts';
import { type Bed, raiseConsole } from './harness.ts';

/** The export `cases` of each file. `bed` may be called only inside a test or hook. */
type Cases = (bed: () => Bed) => void;

const LAST = ['protection', 'loss'];

const why = await ensureChromium(console.log);
const names = readdirSync(join(import.meta.dirname, 'cases')).map((file) => file.replace(/\.ts$/, ''));
const files: [string, Cases][] = [];
for (const name of names.toSorted((a, b) => LAST.indexOf(a) - LAST.indexOf(b)))
  files.push([name, (await import(`./cases/${name}.ts`)).cases]);

describe.skipIf(why)(`the console${why ? ` (skipped: ${why})` : ''}`, () => {
  let bed: Bed;
  beforeAll(async () => {
    bed = await raiseConsole();
  });
  afterEach(() => expect(bed.faults.splice(0)).toEqual([]));
  afterAll(() => bed?.close());
  for (const [name, cases] of files) describe(name, () => cases(() => bed));
});
