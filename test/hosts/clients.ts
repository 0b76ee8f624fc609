// Runs `client.ts` in the network of a container, or outside the mesh.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODE } from './agent.ts';
import { type Bed, ok } from './bed.ts';
import type { Container } from './containers.ts';

const CLIENT = join(import.meta.dirname, 'client.ts');

export interface Client {
  /** the words of each line that it has noted */
  notes(): string[][];
  stop(): Promise<void>;
}

/** Runs a shell command in the network namespace of a container. */
export async function inNetworkOf(
  bed: Bed,
  { host, id }: Container,
  script: string,
  ...args: string[]
): Promise<string> {
  const pid = ok(await bed.docker(host, 'inspect', '--format', '{{.State.Pid}}', id));
  return ok(await bed.exec(host, ['nsenter', '--target', pid, '--net', 'sh', '-ec', script, 'sh', ...args]));
}

/** `from` null: the machine itself. `args`: address, port, and for a client that waits its request. */
export async function startClient(bed: Bed, from: Container | null, ...args: string[]): Promise<Client> {
  const file = join(bed.host(from?.host ?? 1).dir, `client-${randomUUID()}`);
  writeFileSync(file, '');
  const notes = () =>
    readFileSync(file, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => line.split(' '));
  if (!from) {
    const child = spawn(NODE, [CLIENT, file, ...args], { stdio: 'ignore' });
    return { notes, stop: async () => void child.kill() };
  }
  const pid = await inNetworkOf(bed, from, '"$@" >/dev/null 2>&1 & echo $!', NODE, CLIENT, file, ...args);
  return { notes, stop: async () => void (await bed.exec(from.host, ['sh', '-c', `kill ${pid}`])) };
}
