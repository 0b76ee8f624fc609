/**
 * Runs on a host: asks its agent for a name ten times a second, and prints the milliseconds of each answer,
 * or `never`.
 */
import { Resolver } from 'node:dns/promises';
import { setTimeout as pause } from 'node:timers/promises';

const resolver = new Resolver({ timeout: 5_000, tries: 1 });
resolver.setServers(['127.0.0.1:8653']);
process.stdin.on('end', () => process.exit()).resume();

for (;;) {
  const from = performance.now();
  const addresses = await resolver.resolve4('h1.hosts.shoal.internal').catch(() => []);
  process.stdout.write(`${addresses.length > 0 ? performance.now() - from : 'never'}\n`);
  await pause(100);
}
