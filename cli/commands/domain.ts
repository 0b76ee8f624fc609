/** `shoal domain`: adds, removes and lists domains, and manages their certificates. */
import { type CommandModule, subcommand } from './command.ts';
import * as domains from './domains.ts';
import * as expose from './expose.ts';
import * as unexpose from './unexpose.ts';

export const examples: CommandModule['examples'] = [
  ...expose.examples,
  ...unexpose.examples,
  ...domains.examples,
];

export const define: CommandModule['define'] = (command, act) => {
  subcommand(command, 'add', 'give a service a domain with HTTPS', expose, act);
  subcommand(command, 'rm', 'remove a domain from its service', unexpose, act);
  domains.define(command, act);
};
