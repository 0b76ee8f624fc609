/** `shoal alerts`: shows what is wrong now, whether or not a target is told. */
import type { Trouble } from '../../protocol/contract/troubles.ts';
import { show } from '../context.ts';
import { oneLine, type Style } from '../output/output.ts';
import type { CommandModule } from './command.ts';

function describe({ severity, text, cause, done, command }: Trouble, style: Style): string {
  const paint = severity === 'critical' ? style.bad : style.bold;
  const details = Object.entries({ cause, done, see: command }).flatMap(([word, detail]) =>
    detail ? `  ${`${word}:`.padEnd(7)}${oneLine(detail)}` : [],
  );
  return [paint(`${severity}: ${oneLine(text)}`), ...details].join('\n');
}

export const examples: CommandModule['examples'] = [
  ['shoal alerts', 'show each trouble with its cause'],
  ["shoal alerts --json | jq -e '.data == []'", 'end with 1 if something is wrong'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.action(() =>
    act(async (context) =>
      show(context, await context.call('GET /alerts', {}), (all) =>
        all.length === 0 ? 'nothing is wrong' : all.map((one) => describe(one, context.style)).join('\n'),
      ),
    ),
  );
};
