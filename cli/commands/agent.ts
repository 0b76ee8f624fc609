/** `shoal agent`: replaces this process by the agent and passes all flags on. Imports nothing of the agent itself. */
import { fileURLToPath } from 'node:url';
import { DEFAULT_SOCKET } from '../client/client.ts';
import { CommandError } from '../failure.ts';
import { agentProgram, agentVariables, NODE_FLAGS } from '../process/agent-process.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[flags...]', 'flags of the agent; `shoal agent --help` lists them')
    .helpOption(false)
    .allowUnknownOption()
    .passThroughOptions()
    .action((flags: string[]) =>
      act(async (context) => {
        // Replace this process instead of starting a child: signals, exit code and process id are then the agent's own.
        if (!process.execve)
          throw new CommandError({
            code: 'INTERNAL',
            message: 'cannot start the agent: Node.js does not support process.execve on this system',
          });
        // Pass on the socket only if the user chose one. The default would override the agent's configuration file.
        const { socket, io } = context;
        const env = socket === DEFAULT_SOCKET ? io.env : { ...io.env, SHOAL_SOCKET: socket };
        const root = fileURLToPath(new URL('../..', import.meta.url));
        const argv = [process.execPath, ...NODE_FLAGS, agentProgram(root), ...flags];
        process.execve(process.execPath, argv, agentVariables(env));
      }),
    );
};
