/**
 * `shoal agent`: replaces this process by the agent and passes all flags on. Imports nothing of the agent
 * itself.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { badRequest, CommandError } from '../base/failure.ts';
import { agentProgram, agentVariables, NODE_FLAGS } from '../base/process/agent-process.ts';
import { DEFAULT_SOCKET } from '../connection/client/no-agent.ts';
import type { CommandModule } from './command.ts';

/** Every package has `native.json`, and those for hosts also have the libraries that it lists. */
const isCommandOnly = (root: string): boolean =>
  existsSync(join(root, 'native.json')) && !existsSync(join(root, 'node_modules/classic-level/prebuilds'));

export const examples: CommandModule['examples'] = [];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[flags...]', 'flags of the agent; `shoal agent --help` lists them')
    .helpOption(false)
    .allowUnknownOption()
    .passThroughOptions()
    .action((flags: string[]) =>
      act(async (context) => {
        const root = fileURLToPath(new URL('../..', import.meta.url));
        if (isCommandOnly(root))
          throw badRequest(
            'this package cannot run an agent: set up a Linux server with `shoal host add USER@HOST`',
          );
        // Replace this process instead of starting a child: signals, exit code and process id are then the
        // agent's own.
        if (!process.execve)
          throw new CommandError({
            code: 'INTERNAL',
            message: 'cannot start the agent: Node.js does not support process.execve on this system',
          });
        // Pass on the socket only if the user chose one. The default would override the agent's configuration
        // file.
        const { socket, io } = context;
        const env = socket === DEFAULT_SOCKET ? io.env : { ...io.env, SHOAL_SOCKET: socket };
        const argv = [process.execPath, ...NODE_FLAGS, agentProgram(root), ...flags];
        process.execve(process.execPath, argv, agentVariables(env));
      }),
    );
};
