/** Adds an `inspect` subcommand for objects whose list already contains all their details. */
import type { Command } from 'commander';
import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';
import { didYouMean } from '../../../protocol/base/text/nearest.ts';
import { CommandError } from '../../base/failure.ts';
import { tree } from '../../base/output/output.ts';
import { type Context, show } from '../../connection/context.ts';

type List = (context: Context) => Promise<ApiEnvelope<{ name: string }[]>>;

export function withInspect(
  command: Command,
  act: (job: (context: Context) => Promise<void>) => Promise<void>,
  kind: string,
  list: List,
): void {
  const inspect = async (context: Context, name: string): Promise<void> => {
    const { data, ...envelope } = await list(context);
    const found = data.find((one) => one.name === name);
    if (found) return show(context, { ...envelope, data: found }, tree);
    const near = didYouMean(
      name,
      data.map((one) => one.name),
    );
    throw new CommandError({ code: 'NOT_FOUND', message: `no such ${kind}: ${name}${near}` });
  };
  command
    .command('inspect')
    .description(`show all details of a ${kind}`)
    .argument(`<${kind}>`, 'its name')
    .action((name: string) => act((context) => inspect(context, name)));
}
