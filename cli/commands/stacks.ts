/** `shoal stacks`: derives stacks from the services, since a stack is only a label that they share. */
import type { ServiceInfo } from '../../protocol/contract/api.ts';
import { show } from '../context.ts';
import { table } from '../output/table.ts';
import type { CommandModule } from './command.ts';

interface Stack {
  name: string;
  services: number;
  running: number;
  desired: number;
}

const stacksOf = (services: readonly ServiceInfo[]): Stack[] => {
  const stacks = new Map<string, Stack>();
  for (const { stack: name, running, desired } of services) {
    if (name === null) continue;
    const stack = stacks.get(name) ?? { name, services: 0, running: 0, desired: 0 };
    stacks.set(name, {
      name,
      services: stack.services + 1,
      running: stack.running + running,
      desired: stack.desired + desired,
    });
  }
  return [...stacks.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
};

export const examples: CommandModule['examples'] = [
  ['shoal stacks', 'list each stack with its number of tasks'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.action(() =>
    act(async (context) => {
      const envelope = await context.call('GET /services', {});
      show(context, { ...envelope, data: stacksOf(envelope.data) }, (stacks) => {
        const rows = stacks.map((stack) => [
          stack.name,
          String(stack.services),
          `${stack.running}/${stack.desired}`,
        ]);
        return table(['name', 'services', 'running'], rows, context.style);
      });
    }),
  );
};
