/** Explains a wrong command line in one line: the mistake, and what was probably meant. */
import type { Command, CommanderError } from 'commander';
import { didYouMean, didYouMeanCommand } from '../../../protocol/base/text/nearest.ts';
import { refusalOf } from './refusals.ts';

/** `host drain` */
const nameOf = (command: Command): string =>
  command.parent?.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name();

const helpOf = (command: Command): string => `\`${wholeOf(command)} --help\``;

const wholeOf = (command: Command): string => (command.parent ? `shoal ${nameOf(command)}` : 'shoal');

const formOf = (command: Command): string => `write ${wholeOf(command)} ${command.usage()}`;

/** Lists long flags only. Short flags all look alike, so they make useless hints. */
const flagsOf = (command: Command): string[] => command.options.flatMap(({ long }) => long ?? []);

/** `-n, --tail <lines>` -> `--tail` */
const flagIn = (text: string): string => /--[\w-]+/.exec(text)?.[0] ?? text;

/** `Expected a whole number.`, `Allowed choices are bash, zsh.` -> what was expected */
const expectedIn = (message: string, found: string): string => {
  const choices = /Allowed choices are (.*)\.$/.exec(message)?.[1];
  if (choices !== undefined) return `expected ${choices}${didYouMean(found, choices.split(', '))}`;
  return /\. E(xpected .*)\.$/s.exec(message)?.[1]?.replace(/^/, 'e') ?? 'it is invalid';
};

/**
 * The flags of `docker service update` that add or remove something, such as `--publish-add` and `--dns-rm`.
 */
const OF_DOCKER = /^--(?!env-)[a-z-]{3,}-(add|rm)$/;

const unknownFlag = (command: Command, flag: string): string => {
  const advice =
    nameOf(command) === 'update' && OF_DOCKER.test(flag)
      ? '; change the compose file and deploy it, or use `docker service update`'
      : didYouMeanCommand(flag, flagsOf(command));
  return `${nameOf(command)} has no flag ${flag}${advice || `; ${helpOf(command)} lists them`}`;
};

/** Translates an error of the parser into one line. */
export const usageText = (command: Command, { code, message }: CommanderError): string => {
  const [first = '', second = ''] = [...message.matchAll(/'([^']*)'/g)].map(([, word]) => word);
  const isUnknown = code === 'commander.unknownOption' || code === 'commander.unknownCommand';
  const refusal = isUnknown ? refusalOf(command, first) : undefined;
  if (refusal) return `${nameOf(command)} ${refusal.word} is not supported: ${refusal.reason}`;
  switch (code) {
    case 'commander.unknownOption':
      return unknownFlag(command, first.split('=', 1)[0] ?? first);
    case 'commander.unknownCommand': {
      const known = command.commands.map((sub) => sub.name());
      return `${nameOf(command)} has no command ${first}${didYouMeanCommand(first, known) || `; it has ${known.join(', ')}`}`;
    }
    case 'commander.missingArgument':
      return `<${first}> is missing: ${formOf(command)}`;
    case 'commander.excessArguments':
      return `too many arguments (${/ got \d+: (.*?)\.?$/.exec(message)?.[1] ?? ''}): ${formOf(command)}`;
    case 'commander.optionMissingArgument':
      return `${flagIn(first)} needs a value: ${first}`;
    case 'commander.invalidArgument': {
      const isFlag = first.startsWith('-');
      const [subject, found] = isFlag ? [flagIn(first), second] : [`<${second}>`, first];
      return `${subject} ${found}: ${expectedIn(message, found)}`;
    }
    default:
      return message.replace(/^error: /, '');
  }
};
