/**
 * `shoal config` and `shoal secret` have the same subcommands: set, ls, inspect, rm. Only a config can be
 * printed.
 */

import type { StoredFile } from '../../protocol/base/contract/files.ts';
import { formatBytes } from '../../protocol/base/text/bytes.ts';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { watchBackupTests } from '../actions/backup/trials.ts';
import { tellIfExposed } from '../actions/files/exposed.ts';
import { readContent } from '../actions/files/read.ts';
import { resolveFileName, tellIfDeclared } from '../actions/files/short-name.ts';
import { badRequest, EXIT } from '../base/failure.ts';
import { writeTo } from '../base/io.ts';
import { sanitizeLine } from '../base/output/harmless.ts';
import { since } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, sayJson, show } from '../connection/context.ts';
import { resultTable, tellResults } from '../follow/results.ts';
import { authorQuery } from '../follow/shipment.ts';
import { settleAll } from '../follow/wait/changes.ts';
import { type ReleaseOptions, releaseQuery, withReleaseOptions } from '../follow/wait/settle.ts';
import { withInspect } from './arguments/inspect.ts';
import type { CommandModule } from './command.ts';

type Kind = 'config' | 'secret';
type SetOptions = ReleaseOptions & { standalone?: boolean };

/**
 * Advice for empty input. A command that fails before a pipe writes nothing, and all services would get an
 * empty file.
 */
const EMPTY = 'nothing was changed; check whether the command before the pipe has failed';

/**
 * Describes bytes that an editor or a shell has added, and that would become part of a password. They are
 * stored all the same.
 */
const unseenBytes = (content: Buffer, isPiped: boolean): string | undefined => {
  const text = content.toString('latin1');
  const mend = 'if that is not intended, save it as UTF-8 without a BOM and set it again';
  if (/^(\xff\xfe|\xfe\xff|\0?([ -~]\0){3})/.test(text))
    return `is in UTF-16, which few programs can read; ${mend}`;
  if (text.startsWith('\xef\xbb\xbf'))
    return `starts with a byte order mark (BOM), which is part of its value; ${mend}`;
  if (text.endsWith('\r\n'))
    return 'ends with a Windows line break (CRLF), which is part of its value; if that is not intended, remove it and set the secret again';
  if (isPiped && /^[^\n]+\n$/.test(text))
    return 'ends with a line break, since the input does; use `printf %s` instead of `echo` to avoid that';
  return undefined;
};

const set = async (
  context: Context,
  { kind, name: given, file }: { kind: Kind; name: string; file: string | undefined },
  { standalone, ...waitOptions }: SetOptions,
): Promise<number> => {
  const content = Buffer.from(await readContent(context, { kind, name: given, file }));
  if (content.length === 0) throw badRequest(`the content of ${kind} ${given} is empty: ${EMPTY}`);
  const { data: before } = await context.call('GET /files/:kind', { params: { kind } });
  const name = standalone ? given : await resolveFileName(context, kind, given, before);
  const body = { kind, name, content: content.toString('base64') };
  const untilTried =
    kind === 'secret' && !waitOptions.detach ? await watchBackupTests(context) : () => EXIT.done;
  const query = { ...releaseQuery(waitOptions), ...(await authorQuery(context.io)) };
  const envelope = await context.call('POST /files', { body, query });
  const isRaw = kind === 'secret' && !envelope.data.isBackupPassword;
  const extra = isRaw ? unseenBytes(content, (file ?? '-') === '-') : undefined;
  if (extra !== undefined) context.tell(`note: ${name} ${extra}`);
  tellIfDeclared(context, envelope.data);
  tellIfExposed(context, envelope.data);
  const { updated, services, isBackupPassword } = envelope.data;
  const isNew = before.every((one) => one.name !== name);
  const outcome =
    isNew && services.length === 0 && !isBackupPassword ? 'created, and no service uses it' : 'stored';
  if (!context.json) tellResults(context, updated);
  const isOver = waitOptions.detach === true || updated.length === 0;
  if (!context.json || isOver)
    show(context, envelope, () =>
      [`${kind} ${name} is ${outcome}`, ...(updated.length > 0 ? [resultTable(context, updated)] : [])].join(
        '\n',
      ),
    );
  const code = isOver
    ? EXIT.done
    : await settleAll(context, updated, { ...waitOptions, isQuiet: !context.json }, envelope);
  const ofBackups = await untilTried();
  if (ofBackups !== EXIT.done && envelope.data.isBackupPassword)
    context.tell(
      'note: a repository keeps its password: set the previous one again, or change it with `restic key passwd`',
    );
  return code || ofBackups;
};

const listFiles = async (context: Context, kind: StoredFile['kind'], none: string): Promise<void> => {
  const envelope = await context.call('GET /files/:kind', { params: { kind } });
  const hasExposed = envelope.data.some(({ exposedTo }) => exposedTo);
  const head = [kind, 'size', 'changed', 'services', ...(hasExposed ? ['exposed to'] : [])];
  const row = (file: StoredFile): Cell[] => [
    ...[file.name, formatBytes(file.bytes), since(file.at), file.services.join(', ')],
    ...(hasExposed ? [{ text: file.exposedTo?.join(', ') ?? '', paint: context.style.bad }] : []),
  ];
  show(context, envelope, (files) =>
    files.length === 0 ? none : table(head, files.map(row), context.style),
  );
};

const remove = async (context: Context, kind: Kind, names: readonly string[]): Promise<void> => {
  for (const name of names) {
    const envelope = await context.call('DELETE /files/:kind/:name', { params: { kind, name } });
    show(context, envelope, ({ removed }) => `removed ${kind} ${removed}`);
  }
};

async function get(context: Context, name: string): Promise<void> {
  const envelope = await context.call('GET /configs/:name', { params: { name } });
  if (context.json) return sayJson(context, envelope);
  const { stdout } = context.io;
  const { content, folder = [{ path: undefined, content }] } = envelope.data;
  for (const file of folder) {
    if (file.content === undefined) continue;
    if (file.path !== undefined) context.say(`==> ${file.path} <==`);
    const bytes = Buffer.from(file.content, 'base64');
    await writeTo(
      stdout,
      stdout.isTTY ? bytes.toString().split('\n').map(sanitizeLine).join('\n') : bytes,
      true,
    );
  }
}

export const fileCommands = (kind: Kind): CommandModule => ({
  examples: [
    kind === 'config'
      ? ['shoal config set nginx.conf ./nginx.conf', 'create or update a config from a file']
      : ['shoal secret set db_password', 'create or update a secret, prompting for its value'],
    [`openssl rand -hex 16 | ${shoalCommand(kind, 'set', 'api_key', '-')}`, 'read it from standard input'],
    [`shoal ${kind} ls`, 'list them, and the services that use them'],
  ],
  define(command, act) {
    command.helpCommand('help [command]', 'show the help of a command');
    withReleaseOptions(command.command('set'))
      .description(`store a ${kind}; services that use it are updated one task at a time`)
      .argument('<name>', `name of the ${kind}, in the mesh or in its compose file`)
      .argument('[file]', 'file with the content; - is standard input (default: ask for it)')
      .option('--standalone', `use the name as it is, even if a stack has a ${kind} of that short name`)
      .action((name: string, file: string | undefined, waitOptions: SetOptions) =>
        act((context) => set(context, { kind, name, file }, waitOptions)),
      );
    command
      .command('ls')
      .description(`list all ${kind}s`)
      .action(() => act((context) => listFiles(context, kind, `there are no ${kind}s yet`)));
    withInspect(command, act, kind, (context) => context.call('GET /files/:kind', { params: { kind } }));
    if (kind === 'config')
      command
        .command('get')
        .alias('cat')
        .description('print the content of a config; for a folder, print each file below its path')
        .argument('<config>', 'its name')
        .action((name: string) => act((context) => get(context, name)));
    command
      .command('rm')
      .description(`remove ${kind}s that no service uses`)
      .argument(`<${kind}s...>`, 'their names')
      .action((names: string[]) => act((context) => remove(context, kind, names)));
  },
});
