/** Lets each flag without a value be written as in Docker's programs: `--detach=true`, `--menu=false`. */
import type { Command, Option } from 'commander';
import { UsageError } from '../../base/failure.ts';
import { refusalOf } from './refusals.ts';

const optionOf = ({ options }: Command, flag: string): Option | undefined =>
  options.find(({ long, short }) => flag === long || flag === short);

/** True if the next word is the value of this one, as after `--env` or `-Te`. */
function awaitsValue(command: Command, word: string): boolean {
  if (word.includes('=')) return false;
  if (word.startsWith('--')) return optionOf(command, word)?.required ?? false;
  const letters = [...word.slice(1)];
  return letters.findIndex((letter) => optionOf(command, `-${letter}`)?.required) === letters.length - 1;
}

/**
 * Rewrites `--flag=true` as `--flag`, and drops `--flag=false`. A flag that may be on by default defines an
 * option `--NAME=false` instead.
 */
function withoutValue(command: Command, word: string): string[] {
  const [, flag = '', value = ''] = /^([^=]+)=(.*)$/s.exec(word) ?? [];
  const option = optionOf(command, flag);
  if (!option) return value === 'false' && refusalOf(command, flag)?.word === flag ? [] : [word];
  if (option.required || option.optional) return [word];
  if (/^(1|t|true)$/i.test(value)) return [flag];
  if (!/^(0|f|false)$/i.test(value)) throw new UsageError(`${word}: expected true or false, or no value`);
  const off = `${option.long}=false`;
  return optionOf(command, off) ? [off] : [];
}

/** True if this word and all after it belong to a subcommand, or to the command that a task runs. */
function endsFlags(command: Command, word: string): boolean {
  if (word.startsWith('-')) return word === '--';
  const isSubcommand = command.commands.some((one) => [one.name(), ...one.aliases()].includes(word));
  // Commander has no getter for this setting.
  return isSubcommand || Reflect.get(command, '_passThroughOptions');
}

export function acceptSwitchValues(command: Command): void {
  const parseOptions = command.parseOptions.bind(command);
  command.parseOptions = (args) => {
    const rest = [...args];
    const own: string[] = [];
    while (rest.length > 0 && !endsFlags(command, rest[0]!)) {
      const word = rest.shift()!;
      if (!/^-./.test(word)) own.push(word);
      else if (awaitsValue(command, word)) own.push(word, ...rest.splice(0, 1));
      else own.push(...withoutValue(command, word));
    }
    return parseOptions([...own, ...rest]);
  };
}
