/** `shoal __complete -- WORDS`: prints one completion a line. The scripts of `shoal completion` run it. */

import { EXIT } from '../base/failure.ts';
import { complete } from './arguments/complete.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[words...]')
    .passThroughOptions()
    .action((words: string[]) =>
      act(async (context) => {
        const found = await complete(words, context);
        if (found.length > 0) context.say(found.join('\n'));
        return EXIT.done;
      }),
    );
};
