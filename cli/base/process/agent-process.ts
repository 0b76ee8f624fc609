/** The command line and the variables of the agent's process. They keep its memory small. */
import { extname, join } from 'node:path';

export const NODE_FLAGS = [
  // Each heap's young generation grows to 4 MB in place of 16. With less, or with `--optimize-for-size`, a
  // busy agent spends much of its time on garbage collection.
  '--max-semi-space-size=4',
  // Otherwise each thread maps its own copy of V8's built-in functions, 2 MB.
  '--no-short-builtin-calls',
  // The best compiler needs much memory, so it gets only code that runs very often, such as the DNS server.
  '--invocation-count-for-turbofan=40000',
  // One V8 worker thread for compiling and garbage collection is enough. Each further thread costs memory.
  '--v8-pool-size=1',
  // A large call between hosts frees its buffers itself.
  '--expose-gc',
];

/**
 * Path of the agent's entry point: TypeScript when this file runs from the sources, JavaScript in a bundle.
 */
export const agentProgram = (root: string): string =>
  join(root, `agent/main${extname(import.meta.filename)}`);

export const agentVariables = (env: NodeJS.ProcessEnv): NodeJS.ProcessEnv => ({
  // glibc would keep freed memory apart for each thread.
  MALLOC_ARENA_MAX: '1',
  ...env,
  // Node keeps its compile cache in memory, so a bundle turns it off. The sources need the cache: without it
  // each thread loads a compiler.
  ...(import.meta.filename.endsWith('.js') && { NODE_COMPILE_CACHE: '' }),
});
