/** The command line and the variables of the agent's process. They keep its memory small. */
import { extname, join } from 'node:path';

export const NODE_FLAGS = [
  // Each heap gets a young generation of 1 MB in place of 16, and grows in small steps.
  '--optimize-for-size',
  '--max-semi-space-size=1',
  // Otherwise each thread maps its own copy of V8's built-in functions, 2 MB.
  '--no-short-builtin-calls',
  // Only code that runs very often is compiled, such as that of DNS. For the rest that takes 15 MB and saves no time.
  '--no-sparkplug',
  '--no-maglev',
  '--invocation-count-for-turbofan=40000',
  // One helper for compiling and collecting is enough, and each further one keeps memory.
  '--v8-pool-size=1',
];

/** TypeScript among the sources and JavaScript in a bundle, as this file is. */
export const agentProgram = (root: string): string =>
  join(root, `agent/main${extname(import.meta.filename)}`);

export const agentVariables = (env: NodeJS.ProcessEnv): NodeJS.ProcessEnv => ({
  // glibc would keep freed memory apart for each thread.
  MALLOC_ARENA_MAX: '1',
  ...env,
  // Node holds its cache of compiled code in memory. Only the sources need it: without it each thread loads a compiler.
  ...(import.meta.filename.endsWith('.js') && { NODE_COMPILE_CACHE: '' }),
});
