/** `shoal forward`: opens a port of a private service on this machine until Ctrl-C. */
import { once } from 'node:events';
import { InvalidArgumentError } from 'commander';
import { type Ports, startForwarding } from '../actions/tasks/forward.ts';
import { type Context, sayJson } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

function parsePorts(text: string): Ports {
  const match = /^(?:(\d+):)?(\d+)$/.exec(text);
  const remote = Number(match?.[2]);
  const local = Number(match?.[1] ?? remote);
  if (remote >= 1 && Math.max(local, remote) <= 65_535) return { local, remote };
  throw new InvalidArgumentError('Expected PORT or LOCAL:PORT from 1 to 65535, such as 15432:5432.');
}

async function forward(context: Context, wanted: string, ports: Ports): Promise<void> {
  const stop = new AbortController();
  const forwarding = await startForwarding(context, wanted, ports, stop.signal);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => stop.abort());
  const { address, localPort, target, port } = forwarding;
  if (context.json) sayJson(context, forwarding);
  else context.say(`forwarding ${address}:${localPort} to port ${port} of ${target} until Ctrl-C`);
  await once(stop.signal, 'abort');
}

export const examples: CommandModule['examples'] = [
  ['shoal forward shop_db 5432', 'reach the database at 127.0.0.1:5432'],
  ['shoal forward shop_web.2 8080:80', 'reach port 80 of one replica at 127.0.0.1:8080'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<target>', 'SERVICE or SERVICE.REPLICA')
    .argument(
      '<port>',
      "[LOCAL:]PORT, where PORT is the container's TCP port; LOCAL 0 picks a free one",
      parsePorts,
    )
    .action((target: string, ports: Ports) => act((context) => forward(context, target, ports)));
};
