/**
 * `shoal compose port SERVICE PORT`: prints the address at which a port of a task is published on its host.
 */
import { InvalidArgumentError, Option } from 'commander';
import { CommandError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { addressOf, detailOf, publishersOf } from './containers.ts';
import type { Project } from './project.ts';
import { type Subcommand, showLines } from './subcommand.ts';
import { isUp, replicaOf, serviceOf, withIndex } from './tasks.ts';

interface Options {
  index?: number;
  protocol: string;
}

function parsePort(text: string): number {
  if (!/^[1-9]\d*$/.test(text) || Number(text) > 65_535)
    throw new InvalidArgumentError('Expected a port from 1 to 65535.');
  return Number(text);
}

async function print(context: Context, project: Project, name: string, target: number, options: Options) {
  const service = await detailOf(context, await serviceOf(project, name));
  const replica = replicaOf(service, options.index);
  const task = service.tasks.find((one) => isUp(one) && [one.name, one.service].includes(replica));
  await project.announce(task && `${task.name} runs on ${task.host}`);
  if (!task) {
    const message = `${replica} is not running: see \`${project.command('ps -a')}\``;
    throw new CommandError({ code: 'NOT_RUNNING', message });
  }
  const found = publishersOf(task, service).find(
    ({ TargetPort, Protocol }) => TargetPort === target && Protocol === options.protocol,
  );
  if (found) return showLines(context, [addressOf(found)]);
  const advice = task.ports.length > 0 ? `it has ${task.ports.join(', ')}` : 'add it to `ports`';
  const message = `${task.name} does not publish port ${target}/${options.protocol}: ${advice}`;
  throw new CommandError({ code: 'NOT_FOUND', message });
}

export const port: Subcommand = {
  summary: 'print the address at which a port is published',
  define(command, act) {
    withIndex(command, '1')
      .argument('<service>', 'service of the compose file')
      .argument('<port>', 'port inside the container', parsePort)
      .addOption(
        new Option('--protocol <name>', 'protocol of the port').choices(['tcp', 'udp']).default('tcp'),
      )
      .action((name: string, target: number, options: Options) =>
        act((context, project) => print(context, project, name, target, options)),
      );
  },
};
