// Removes all that tests keep on this machine from run to run.
import { existsSync, globSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { abandonedBeds } from './abandoned.ts';
import { run } from './run.ts';
import { BEDS_DIR, reservingBeds } from './state.ts';
import { tearDown } from './teardown.ts';

/**
 * Takes down the beds of killed tests, and deletes the downloads and images. Throws while a bed is in use.
 */
export async function clean(): Promise<void> {
  if (!existsSync(BEDS_DIR)) return;
  if (process.getuid?.() !== 0) throw new Error(`only root can empty ${BEDS_DIR}`);
  for (const name of abandonedBeds()) await tearDown(name);
  const [inUse] = globSync('*/bed.json', { cwd: BEDS_DIR }).map((file) => dirname(file));
  if (inUse !== undefined)
    throw new Error(`bed ${inUse} is up: take it down first, with 'npm run hosts -- --name ${inUse} down'`);
  // A run that was killed while it raised or removed a bed leaves a subnet without a state.
  for (const name of reservingBeds()) await tearDown(name);
  for (const entry of readdirSync(BEDS_DIR)) rmSync(join(BEDS_DIR, entry), { recursive: true });
  // This fails if the folder is a mount point, which then stays.
  await run(['rmdir', BEDS_DIR]);
}
