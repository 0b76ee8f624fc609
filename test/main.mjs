/** `npm test`: installs what is missing, then runs the tests with the project's own Node. */
import { ensureDependencies, runMain, runScript } from '../cli/setup.mjs';

await runMain('npm test', async () => {
  await ensureDependencies((line) => process.stdout.write(`${line}\n`));
  return runScript('test/all.ts', process.argv.slice(2));
});
