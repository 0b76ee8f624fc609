/** `npm run sim`. Exit code 0: every invariant held; 1: one was broken; 2: wrong usage. */
import { parseRequest, type Request, USAGE, UsageError } from './command/arguments.ts';
import { runMany } from './command/many.ts';
import { runFile, runScenario, runSeed, runShrink } from './command/one.ts';
import { runPlacing } from './command/place.ts';
import { say } from './command/show.ts';

function serve(request: Request): boolean | Promise<boolean> {
  const { options, shrinks } = request;
  switch (request.do) {
    case 'help':
      say(USAGE);
      return true;
    case 'one':
      return runSeed(request.seed, request);
    case 'many':
      return runMany({ ...request, options, shrinks, needsAllCounters: false });
    case 'long':
      return runMany({ ...request, options, shrinks, seeds: null, digests: false, needsAllCounters: true });
    case 'place':
      return runPlacing(request);
    case 'scenario':
      return runScenario(request.name, request);
    case 'replay':
      return runFile(request.file, request);
    case 'shrink':
      return runShrink(request.target, request);
  }
}

// `npm run sim -- 7 | head` closes the pipe early.
process.stdout.on('error', (error) => {
  if ('code' in error && error.code === 'EPIPE') process.exit();
  throw error;
});

try {
  process.exitCode = (await serve(parseRequest(process.argv.slice(2)))) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`npm run sim: ${error.message}\n\n${USAGE}\n`);
  process.exitCode = 2;
}
