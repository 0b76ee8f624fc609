/** `shoal domain`: `shoal domains`, with the spellings that add and remove one. */
import { type CommandModule, SAME_AS, spelling } from './command.ts';
import * as domains from './domains.ts';
import * as expose from './expose.ts';
import * as unexpose from './unexpose.ts';

export const examples: CommandModule['examples'] = [
  ['shoal domain ls', 'list the domains with their certificates'],
  ['shoal domain add shop_web shop.example.com', 'give a service a domain with HTTPS'],
];

export const define: CommandModule['define'] = (command, act) => {
  domains.define(command, act);
  for (const one of command.commands)
    one.description(`${SAME_AS} \`shoal domains ${one.name()}\`: ${one.description()}`);
  spelling(command, 'add', 'expose', expose, act);
  spelling(command, 'rm', 'unexpose', unexpose, act);
};
