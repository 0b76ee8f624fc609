/**
 * `shoal drill [STACK]`: proves that a stack recovers from its backups or standbys, or lists the last drills.
 */
import { InvalidArgumentError, Option } from 'commander';
import { calendar } from '../../agent/base/system/calendar.ts';
import { DRILL_SOURCES, type DrillInfo, type DrillOptions } from '../../protocol/base/contract/clones.ts';
import { describeDrill } from '../../protocol/base/words/clones.ts';
import { UsageError } from '../base/failure.ts';
import { oneLine, type Style, since } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { tellClone } from '../follow/clone.ts';
import { showOperation } from '../follow/operation.ts';
import { parseTimeout } from '../follow/wait/settle.ts';
import { withCloneOptions } from './arguments/clone-options.ts';
import type { CommandModule } from './command.ts';

type Options = Omit<DrillOptions, 'timeoutMs'> & { timeout?: number };

function resultCell({ last }: DrillInfo, { bad }: Style): Cell {
  if (!last) return '';
  return last.figures ? describeDrill(last.figures) : { text: oneLine(`failed: ${last.error}`), paint: bad };
}

function listText(all: readonly DrillInfo[], style: Style): string {
  if (all.length === 0) return 'no stack has had a drill: `shoal drill STACK` runs one';
  const rows = all.map((one) => [
    one.stack,
    one.last ? `${since(one.last.at)} ago` : 'never',
    one.next === null ? '' : `${calendar.localTime(one.next, one.timezone)} ${one.timezone}`,
    resultCell(one, style),
  ]);
  return table(['stack', 'last', 'next', 'result'], rows, style);
}

async function drill(context: Context, stack: string | undefined, options: Options): Promise<void> {
  const { from, without, empty, check, timeout } = options;
  const body = { from, without, empty, check, timeoutMs: timeout && Math.ceil(timeout) };
  if (stack === undefined) {
    if (Object.values(body).some((value) => value !== undefined))
      throw new UsageError('specify the stack to drill');
    return show(context, await context.call('GET /drills', {}), (all) => listText(all, context.style));
  }
  const lines = context.operation('POST /stacks/:stack/drill', { params: { stack }, body });
  const answer = await showOperation(context, lines, { cancels: () => true });
  if (!context.json) tellClone(context, answer.data);
  show(context, answer, (data) => context.style.good(`${stack} ${describeDrill(data)}`));
}

function addCheck(text: string, earlier: Record<string, string> = {}): Record<string, string> {
  const [, service = '', command] = /^([\w.-]+)=(.*\S.*)$/s.exec(text) ?? [];
  if (command === undefined)
    throw new InvalidArgumentError("Expected SERVICE=COMMAND, such as db='pg_amcheck --all'.");
  if (Object.hasOwn(earlier, service))
    throw new InvalidArgumentError(`Expected one check for ${service}: join them with &&.`);
  return { ...earlier, [service]: command };
}

export const examples: CommandModule['examples'] = [
  ['shoal drill shop', 'recover shop in a clone, check it, and remove the clone'],
  [
    "shoal drill shop --from standby --check db='./verify'",
    'test the standby copy, using ./verify as the check for db',
  ],
  ['shoal drill', 'list the last drill of each stack'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[stack]', 'the stack to drill; without it, list the last drills')
    .option(
      '--check <service=command>',
      'a command to run as a check in each task of the service; repeatable',
      addCheck,
    )
    .addOption(
      new Option('--from <source>', 'preferred source of the data (default: backup)').choices(DRILL_SOURCES),
    );
  withCloneOptions(command)
    .option(
      '--timeout <duration>',
      'timeout for the clone to become healthy, and for each check (default: 5m)',
      parseTimeout,
    )
    .action((stack: string | undefined, options: Options) =>
      act((context) => drill(context, stack, options)),
    );
};
