/** `shoal logout [REGISTRY]`: removes the login for a registry from all hosts. */
import { show } from '../connection/context.ts';
import { DEFAULT_REGISTRY, registryName } from './arguments/registry.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal logout registry.example.org', 'remove the login that `shoal login` has stored'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.argument('[registry]', 'name of the registry', DEFAULT_REGISTRY).action((registry: string) =>
    act(async (context) => {
      const name = registryName(registry);
      const envelope = await context.call('DELETE /files/:kind/:name', { params: { kind: 'login', name } });
      show(
        context,
        envelope,
        () => `logged all hosts out of ${name}; a host's own \`docker login\` still applies`,
      );
    }),
  );
};
