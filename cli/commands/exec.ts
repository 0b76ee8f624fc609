import { defaultsOf } from '../actions/defaults.ts';
import { type ExecOptions, execIn } from '../actions/tasks/exec.ts';
import { addInputOptions } from '../actions/tasks/input.ts';
import { type CommandModule, collect } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal exec shop_web.2 cat /etc/hosts', 'run a command in one task, on whatever host it runs'],
  ['shoal exec -it shop_db sh', 'open a shell'],
];

export const define: CommandModule['define'] = (command, act) => {
  addInputOptions(command)
    .argument('<target>', "SERVICE, SERVICE.REPLICA, or a container's id")
    .argument('<command...>', 'the command and its arguments')
    .option('-e, --env <name=value>', 'set an environment variable (repeatable)', collect)
    .option('-w, --workdir <dir>', 'working directory of the command')
    .option('-u, --user <user>', 'run as this user')
    .passThroughOptions()
    .action((target: string, words: string[], options: ExecOptions) =>
      act((context) => execIn(context, target, words, { ...defaultsOf('shoal', 'exec'), ...options })),
    );
};
