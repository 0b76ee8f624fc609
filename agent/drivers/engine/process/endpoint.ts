import type { ProcessRecord } from './state.ts';

/**
 * Returns the address of a process's port. Processes share the host's network, so only its declared ports are
 * accepted (rule A13).
 */
export function processEndpoint(
  { name, ports, exitCode }: ProcessRecord,
  port: number,
): { host: string; port: number } {
  if (exitCode !== undefined) throw new Error(`container ${name} is not running`);
  const own = ports.find(({ protocol, target }) => protocol === 'tcp' && target === port);
  if (!own) throw new Error(`a process has no address of its own: add ${port} to the service's \`ports\``);
  return { host: '127.0.0.1', port: own.published };
}
