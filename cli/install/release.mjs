/**
 * `npm run release`: installs the dependencies of a fresh checkout, and runs `release.ts` on the project's
 * Node.
 */
import { ensureDependencies, runMain, runScript } from '../setup.mjs';

await runMain('npm run release', async () => {
  await ensureDependencies((line) => process.stdout.write(`${line}\n`));
  return runScript('cli/install/release.ts', process.argv.slice(2));
});
