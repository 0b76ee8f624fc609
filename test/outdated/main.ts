/**
 * `npm run outdated`: lists each pinned program or library that has a newer release, and fails if there is
 * one.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { firstLineOf } from '../../agent/base/system/error-text.ts';
import { nodeNotes, problemOf, type Registries } from './check.ts';
import { pinsIn } from './pins.ts';

const USAGE = 'usage: npm run outdated -- [--image-mirror URL]';
const ROOT = join(import.meta.dirname, '../..');

function readRegistries(): Registries {
  const { values } = parseArgs({ options: { 'image-mirror': { type: 'string' } } });
  const images = values['image-mirror'];
  if (images !== undefined && !/^https?:\/\/./.test(images))
    throw new Error(`--image-mirror needs a URL that begins with http:// or https://, not '${images}'`);
  const npm = execFileSync('npm', ['config', 'get', 'registry'], { cwd: ROOT, encoding: 'utf8' }).trim();
  return { npm, images };
}

async function report(registries: Registries): Promise<number> {
  const pins = pinsIn(ROOT);
  let problems = 0;
  for (const pin of pins) {
    const problem = await problemOf(pin, registries);
    if (problem === null) continue;
    console.log(problem);
    problems++;
  }
  for (const note of nodeNotes(pins)) console.log(note);
  console.log(`${pins.length - problems} of ${pins.length} pins are current`);
  return problems === 0 ? 0 : 1;
}

try {
  process.exitCode = await report(readRegistries());
} catch (error) {
  console.error(`npm run outdated: ${firstLineOf(error)}; ${USAGE}`);
  process.exitCode = 2;
}
