/**
 * The law of switches: `--flag=true` is the flag, `--flag=false` is its absence, and no other word changes.
 */
import { Command } from 'commander';
import { expect, it } from 'vitest';
import { acceptSwitchValues } from '../../../cli/commands/arguments/switches.ts';
import { define } from '../../../cli/commands/compose.ts';

function subcommands() {
  const compose = new Command('compose');
  define(compose, async () => {});
  return compose.commands;
}

function parsed(name: string, ...words: string[]) {
  const command = subcommands().find((one) => one.name() === name)!;
  acceptSwitchValues(command);
  return { ...command.parseOptions(words), options: command.opts() };
}

it.each(subcommands().map((one) => [one.name(), one.options] as const))('holds for %s', (name, options) => {
  for (const { short, long } of options.filter((one) => !one.required && !one.flags.includes('='))) {
    const off = options.flatMap(({ flags }) => (flags === `${long}=false` ? flags : []));
    for (const flag of [short ?? [], long ?? []].flat()) {
      expect(parsed(name, `${flag}=true`, 'web')).toEqual(parsed(name, flag, 'web'));
      expect(parsed(name, `${flag}=false`, 'web')).toEqual(parsed(name, ...off, 'web'));
      expect(() => parsed(name, `${flag}=maybe`)).toThrow(flag);
    }
  }
});

it("leaves values and a task's command alone, and accepts a refused flag that is off", () => {
  expect(parsed('run', '--detach=false', '-Te', '--rm=false', 'web', '--rm=false')).toMatchObject({
    options: { env: ['--rm=false'] },
    operands: ['web', '--rm=false'],
    unknown: [],
  });
});
