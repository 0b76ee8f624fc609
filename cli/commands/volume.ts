/** `shoal volume`: commands for the data of services. */

import type { Command } from 'commander';
import type { VolumeInfo } from '../../protocol/base/contract/api.ts';
import { isBindPath } from '../../protocol/base/formats/folder.ts';
import { isSetAsideName } from '../../protocol/base/formats/standby.ts';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { untilTasksRun, withRestartOptions } from '../actions/copy/restored.ts';
import { backupVolume, type MoveOptions, moveVolume } from '../actions/copy/volume.ts';
import { deletedText, deleteVolume, deleteVolumes } from '../actions/delete-volumes.ts';
import { showVolumes, type VolumeListOptions } from '../actions/list-volumes.ts';
import { type RestoreOptions, restoreAnyVolume, withBackupOptions } from '../actions/recover/volume.ts';
import { CommandError, EXIT } from '../base/failure.ts';
import { tree } from '../base/output/output.ts';
import { confirm } from '../connection/confirm.ts';
import { createConsent, YES_HELP } from '../connection/consent.ts';
import { type Context, sayJson, show } from '../connection/context.ts';
import { bandwidthOption } from '../follow/moving.ts';
import { tellResults } from '../follow/results.ts';
import type { WaitOptions } from '../follow/wait/settle.ts';
import type { Act, CommandModule } from './command.ts';

const inspect = async (context: Context, volume: string): Promise<void> => {
  show(context, await context.call('GET /volumes/:volume', { params: { volume } }), tree);
};

const remove = async (context: Context, volumes: readonly string[], host?: string): Promise<void> => {
  const answer = await deleteVolumes(context, volumes, host);
  if (context.json) sayJson(context, answer);
};

/**
 * Deletes the volumes that no service names, but no bind mounts and no data that was set aside. A volume that
 * cannot be deleted now is left for the next prune.
 */
const prune = async (context: Context, isSure: boolean): Promise<number> => {
  const { data } = await context.call('GET /volumes', {});
  // A removed host's copy stays listed after its volume is deleted, and nothing can delete it.
  const hasData = ({ copies }: VolumeInfo) => copies.some(({ state, isUsed }) => state !== 'left' || isUsed);
  const free = data.filter(
    (volume) => volume.services.length === 0 && hasData(volume) && !isBindPath(volume.name),
  );
  const names = free.map(({ name }) => name).filter((name) => !isSetAsideName(name));
  for (const { name } of context.json ? [] : free.filter((one) => isSetAsideName(one.name)))
    context.tell(
      `note: ${name} may have writes that no other copy has, so only \`${shoalCommand('volume', 'rm', name)}\` deletes it`,
    );
  if (names.length > 0 && !isSure) {
    const what = `the data of ${names.join(', ')}`;
    if (!(await confirm(context, what, `Delete ${what}?`))) {
      context.tell('nothing was deleted');
      return EXIT.failed;
    }
  }
  const removed: { removed: string; hosts: string[] }[] = [];
  const kept: { name: string; reason: string }[] = [];
  for (const name of names) {
    try {
      removed.push((await deleteVolume(context, name)).data);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      kept.push({ name, reason: error.message });
    }
  }
  if (context.json) sayJson(context, { data: { removed, kept } });
  else {
    context.say(removed.length === 0 ? 'nothing was deleted' : deletedText(removed));
    for (const { name, reason } of kept) context.tell(`kept ${name}: ${reason}`);
  }
  return kept.length > 0 ? EXIT.failed : EXIT.done;
};

type UseOptions = { force?: boolean; yes?: boolean };

const use = async (context: Context, volume: string, host: string, { force, yes }: UseOptions) => {
  const answer = await createConsent(context, yes).send((confirm) =>
    context.call('POST /volumes/:volume/use', {
      params: { volume },
      query: { confirm },
      body: { host, force },
    }),
  );
  show(
    context,
    answer,
    ({ name }) =>
      `tasks that use ${name} must now run on ${answer.data.host ?? host}, with the data on that host`,
  );
  if (!context.json) tellResults(context, [answer.data]);
};

const forget = async (context: Context, volume: string, host: string | undefined): Promise<void> => {
  const answer = await context.call('POST /volumes/:volume/forget', {
    params: { volume },
    body: host === undefined ? {} : { host },
  });
  show(context, answer, ({ name, copies }) => {
    if (host === undefined)
      return `tasks no longer wait for ${name}: wherever it was not restored, they start with an empty volume`;
    const next = copies.find(({ isUsed }) => isUsed);
    const then = next ? `tasks use the copy on ${next.host}` : 'the next task starts with an empty volume';
    return `the copy of ${name} on ${host} is abandoned: ${then}`;
  });
  if (!context.json) tellResults(context, [answer.data]);
};

const accept = async (context: Context, volume: string, host?: string): Promise<void> => {
  const answer = await context.call('POST /volumes/:volume/accept', {
    params: { volume },
    query: host === undefined ? {} : { host },
  });
  show(context, answer, ({ isLoss }) =>
    isBindPath(volume) && !isLoss
      ? `tasks may now use the folder that is currently at ${volume}`
      : `${volume} is no longer reported as a problem`,
  );
  if (!context.json) tellResults(context, [answer.data]);
};

type RevertOptions = Partial<WaitOptions> & { yes?: boolean };

const revert = async (context: Context, volume: string, options: RevertOptions): Promise<number> => {
  const answer = await createConsent(context, options.yes).send((confirm) =>
    context.call('POST /volumes/:volume/revert', { params: { volume }, query: { confirm } }),
  );
  const { volumes, host, restarting: tasks = [] } = answer.data;
  const text = `tasks that use ${volumes.join(', ')} start on ${host}, with the data that was set aside`;
  if (!context.json) tellResults(context, [answer.data]);
  return untilTasksRun(
    context,
    { volume: volumes[0] ?? volume, done: 'reverted', answer, text, tasks },
    options,
  );
};

export const examples: CommandModule['examples'] = [
  ['shoal volume ls', 'list volumes, and the hosts that have their data'],
  ['shoal volume rm shop_data', 'delete the data of a removed service'],
  ['shoal volume use shop_data h2', 'use the copy on h2'],
  [
    'shoal volume backup shop_data | gzip > data.tgz',
    'save the files of a volume; its tasks pause for a moment',
  ],
  ['shoal volume move shop_data --to h3', 'move a volume, and the tasks that need it, to another host'],
  ['shoal volume restore shop_data < data.tgz', 'replace the files of a volume with saved ones'],
  ['shoal volume restore shop_data --at 2h --as before', 'restore a scheduled backup into a separate volume'],
  ['shoal volume forget shop_data --host h4', 'start with an empty volume, because h4 is permanently lost'],
];

const onVolume = (command: Command, name: string, summary: string, { hidden = false } = {}): Command =>
  command.command(name, { hidden }).description(summary).argument('<volume>', 'name of the volume');

const defineDeletion = (command: Command, act: Act): void => {
  command
    .command('rm')
    .description('delete volumes and their data on all hosts; the files of a bind mount are kept')
    .argument('<volumes...>', 'names of volumes')
    .option('--host <host>', 'delete only the copy on this host')
    .action((volumes: string[], { host }: { host?: string }) =>
      act((context) => remove(context, volumes, host)),
    );
  command
    .command('prune')
    .description('delete all volumes that no service uses; data that was set aside is kept')
    .option('--yes', 'do not ask')
    .action(({ yes = false }: { yes?: boolean }) => act((context) => prune(context, yes)));
};

const defineSaving = (command: Command, act: Act): void => {
  onVolume(command, 'backup', 'write the files of a volume to standard output, as a tar')
    .option('--host <host>', 'back up the copy on this host')
    .option(
      '--before <command>',
      'first run this command in a task that mounts the volume, instead of pausing the tasks',
    )
    .option('--after <command>', 'afterwards run this command in the same task, even if the backup failed')
    .action((volume: string, options: { host?: string; before?: string; after?: string }) =>
      act((context) => backupVolume(context, volume, options)),
    );
  const summary =
    'replace the files of a volume with those from a tar (plain, gzip or zstd) or a scheduled backup';
  withBackupOptions(withRestartOptions(onVolume(command, 'restore', summary)))
    .option('--host <host>', "restore onto this host; the volume's tasks then run there")
    .action((volume: string, options: RestoreOptions) =>
      act((context) => restoreAnyVolume(context, volume, options)),
    );
  withRestartOptions(onVolume(command, 'move', 'move a volume to another host, with the tasks that need it'))
    .requiredOption('--to <host>', 'the new host')
    .addOption(bandwidthOption())
    .action((volume: string, options: MoveOptions) => act((context) => moveVolume(context, volume, options)));
};

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls')
    .description('list volumes, and where their data is')
    .option('--size', 'also measure their sizes, which may take minutes')
    .option('-a, --all', 'list each copy of a volume, and whether it can be deleted')
    .action((options: VolumeListOptions) => act((context) => showVolumes(context, options)));
  onVolume(command, 'inspect', 'show all details of a volume').action((volume: string) =>
    act((context) => inspect(context, volume)),
  );
  defineDeletion(command, act);
  defineSaving(command, act);
  onVolume(
    command,
    'use',
    'choose which copy of a volume to use; to switch a stack to its standby copies, use `shoal failover`',
  )
    .argument('<host>', 'host that has the copy')
    .option(
      '--force',
      'switch only this volume, even if its tasks cannot start on that host, or may still write on a primary whose agent is stalled or down',
    )
    .option('--yes', YES_HELP)
    .action((volume: string, host: string, options: UseOptions) =>
      act((context) => use(context, volume, host, options)),
    );
  onVolume(
    command,
    'accept',
    'clear the alert about a failover, lost writes or a set-aside volume, or accept the new folder of a bind mount; this deletes nothing',
  )
    .option('--host <host>', 'for a bind mount: only on this host')
    .action((volume: string, { host }: { host?: string }) => act((context) => accept(context, volume, host)));
  withRestartOptions(
    onVolume(command, 'revert', 'go back to the data of a set-aside volume, and set the current data aside', {
      hidden: true,
    }),
  )
    .option('--yes', YES_HELP)
    .action((volume: string, options: RevertOptions) => act((context) => revert(context, volume, options)));
  onVolume(
    command,
    'forget',
    'abandon the data on a lost host, and continue with another copy, or start empty',
  )
    .option('--host <host>', 'the lost host; not needed for a volume that `shoal restore` has not found')
    .action((volume: string, { host }: { host?: string }) => act((context) => forget(context, volume, host)));
};
