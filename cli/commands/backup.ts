/** `shoal backup [FILE] [--keys]`: writes everything that the answering host stores to one file. */

import { resolve } from 'node:path';
import type { StateBackup } from '../../protocol/base/contract/api.ts';
import { storedFileTitle } from '../../protocol/base/formats/files.ts';
import { STACK_LABEL } from '../../protocol/base/formats/spec.ts';
import { formatBytes } from '../../protocol/base/text/bytes.ts';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { UsageError } from '../base/failure.ts';
import { escaped } from '../base/output/harmless.ts';
import { count } from '../base/output/output.ts';
import { type Context, sayJson, tellFreshness } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

/** longer than usual: the agent reads and sends thousands of rows */
const DEADLINE_MS = 30_000;

const WORDS_OF_BACKUPS = ['ls', 'run', 'help'];

/** `shoal-backup-h1-20261120-190501.json`, in UTC. */
const defaultName = ({ host, at }: StateBackup): string =>
  `shoal-backup-${host}-${at.slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-')}.json`;

const backup = async (context: Context, [file, ...more]: readonly string[], keys: boolean): Promise<void> => {
  if (file !== undefined && WORDS_OF_BACKUPS.includes(file))
    throw new UsageError(
      `did you mean \`${shoalCommand('backups', file)}\`? \`shoal backup\` saves the mesh's configuration to a file, without volume data: write ./${file} if you meant a file name`,
    );
  if (more.length > 0) throw new UsageError('too many arguments: specify one file');
  const { backupText, writeBackup } = await import('../actions/backup/file.ts');
  const { data, freshness } = await context.call('GET /backup', { query: { keys }, deadlineMs: DEADLINE_MS });
  for (const { name, unnamed = [] } of data.services)
    for (const path of unnamed)
      context.tell(
        `note: ${name} keeps ${path} in an anonymous volume, so a service that is restored from this file starts empty: \`shoal backups set\` saves that volume too`,
      );
  if (file !== undefined && data.services.some(({ spec }) => spec.Labels?.[STACK_LABEL] === file))
    context.tell(
      `warning: this writes the mesh's configuration to the file ./${file}, without any data of the stack ${file}: \`${shoalCommand('backups', 'run', file)}\` backs up the stack`,
    );
  const volumes = (data.volumes ?? []).map(({ name }) => name);
  if (volumes.length > 0)
    context.tell(
      `note: the data of ${volumes.join(', ')} is not in this backup: \`shoal backups\` or \`shoal volume backup\` saves it`,
    );
  if (file === '-') {
    context.io.stdout.write(escaped(backupText(data)));
    return;
  }
  const path = resolve(context.io.cwd, file ?? defaultName(data));
  writeBackup(path, data);
  const { services, hosts, rows } = data;
  const size = formatBytes(Buffer.byteLength(backupText(data)));
  if (context.json)
    return sayJson(context, { data: { file: path, services: services.length, rows: rows.length } });
  context.say(
    `${path}: ${count(services.length, 'service')}, settings of ${count(hosts.length, 'host')}, ${count(rows.length, 'row')}, ${size}`,
  );
  if (data.keys) {
    const root = data.keys.root === null ? '' : ' and the root key of the mesh';
    context.tell(
      `the file contains the private keys of ${data.host}${root}: anyone who reads it can act as this host`,
    );
  }
  const missing = [
    ...(data.files ?? []).filter(({ content }) => content === null).map(storedFileTitle),
    ...(data.objects ?? []).flatMap(({ type, name, content }) =>
      content === null ? `the ${type} ${name}` : [],
    ),
  ];
  if (missing.length > 0 && !data.keys)
    context.tell(`note: to include ${missing.join(', ')} in the backup, add --keys`);
  tellFreshness(context, freshness);
};

export const examples: CommandModule['examples'] = [
  ['shoal backup', 'write a file named after host and time'],
  ['shoal backup - | gzip > mesh.json.gz', 'write to standard output'],
  ['shoal backup --keys mesh.json', "include this host's private keys"],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[file]', 'the file to write; - is standard output')
    // `shoal backup run shop` is to get the same advice as `shoal backup run`.
    .allowExcessArguments()
    .option(
      '--keys',
      "include secrets and this host's private keys, and the mesh's root key if this host has one",
    )
    .action((_: string | undefined, { keys = false }: { keys?: boolean }) =>
      act((context) => backup(context, command.args, keys)),
    );
};
