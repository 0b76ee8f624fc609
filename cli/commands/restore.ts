/** `shoal restore FILE`: brings back what the mesh has lost or holds in an older state, and names what is still missing. */
import { resolve } from 'node:path';
import type { Backup, HostInfo } from '../../protocol/contract/api.ts';
import type { Result } from '../backup/carry-out.ts';
import type { StoredBackup } from '../backup/file.ts';
import { type Context, sayJson, tellFreshness } from '../context.ts';
import { CommandError, EXIT } from '../failure.ts';
import { savedLine } from '../output/output.ts';
import { table } from '../output/table.ts';
import type { CommandModule } from './command.ts';

interface Options {
  dryRun?: boolean;
  overwrite?: boolean;
  force?: boolean;
  host?: string[];
}

/** `waits`: why a restored service cannot start */
type Shown = Result & { waits: string | null };

const DEADLINE_MS = 30_000;

/**
 * Refuses the backup of another mesh if this mesh has services that the backup does not know. A second restore, after
 * further hosts have joined, passes: the mesh then has only the services of the first restore.
 */
const checkMesh = (stored: StoredBackup, held: Backup, force: boolean): void => {
  const known = new Set(stored.services.map(({ name }) => name));
  const own = held.services.filter(({ name }) => !known.has(name)).map(({ name }) => name);
  if (stored.mesh === held.mesh || own.length === 0 || force) return;
  const message = `the backup is of mesh ${stored.mesh}, but this host belongs to ${held.mesh}, which has services of its own (${own.join(', ')}): add --force to restore it anyway`;
  throw new CommandError({ code: 'BAD_REQUEST', message });
};

const DONE = {
  create: 'created',
  update: 'restored',
  same: 'unchanged',
  newer: 'kept: changed since the backup',
  impossible: 'left out',
};
const WOULD = { ...DONE, create: 'would be created', update: 'would be restored' };

const textOf = (context: Context, results: readonly Shown[], dryRun: boolean): string => {
  const words = dryRun ? WOULD : DONE;
  // Volumes are "located", not "created": they exist already, and only the record of their host is restored.
  const located = dryRun ? 'would be located' : 'located';
  const rows = results.map(({ type, name, action, differs, detail, error, waits }) => {
    const word = type === 'volume' && action === 'create' ? located : words[action];
    const text = error === null ? `${word}${waits === null ? '' : ', cannot start'}` : 'failed';
    return [
      type,
      name,
      error === null ? text : { text, paint: context.style.bad },
      error ?? waits ?? detail ?? differs.join(', '),
    ];
  });
  return rows.length === 0
    ? 'the backup holds no services and no settings of hosts'
    : table(['type', 'name', 'result', 'what'], rows, context.style);
};

/** Adds to the services that are now as in the backup why they cannot start. */
const withWaits = async (
  context: Context,
  { services }: StoredBackup,
  results: readonly Result[],
  hosts: readonly HostInfo[],
): Promise<Shown[]> => {
  const { waitingServices } = await import('../backup/waiting.ts');
  const restored = results.filter(
    ({ type, action, error }) =>
      type === 'service' && error === null && !['newer', 'impossible'].includes(action),
  );
  const specs = restored.map(({ at }) => services[at]!.spec);
  const reasons = await waitingServices(
    context,
    specs,
    hosts.filter(({ state }) => state === 'alive').length,
  );
  return results.map((result) => ({
    ...result,
    waits: (restored.includes(result) && reasons.get(result.name)) || null,
  }));
};

const isMissing = ({ action, error, waits }: Shown): boolean =>
  action === 'impossible' || error !== null || waits !== null;

const restore = async (context: Context, file: string, options: Options): Promise<number> => {
  const { dryRun = false, overwrite = false, force = false } = options;
  const { readBackup } = await import('../backup/file.ts');
  const { differences } = await import('../backup/difference.ts');
  const { withRenamedHosts } = await import('../backup/renamed.ts');
  const { carryOut } = await import('../backup/carry-out.ts');
  const read = readBackup(file === '-' ? file : resolve(context.io.cwd, file));
  // Secrets can be compared only by their content, since a restored one has a new stamp.
  const query = { keys: read.keys !== null };
  const { data: held } = await context.call('GET /backup', { query, deadlineMs: DEADLINE_MS });
  checkMesh(read, held, force);
  const hosts = await context.call('GET /hosts', {});
  const present = hosts.data.filter(({ state }: HostInfo) => state !== 'left');
  const stored = withRenamedHosts(read, options.host ?? [], present);
  const changes = differences(stored, held, present, { isSameMesh: stored.mesh === held.mesh, overwrite });
  const { results, kept } = await carryOut(context, stored, changes, dryRun);
  const shown = await withWaits(context, stored, results, present);
  const missing = shown.filter(isMissing);
  if (context.json) sayJson(context, { data: shown.map(({ at: _at, ...rest }) => rest), dryRun });
  else {
    context.say(textOf(context, shown, dryRun));
    const saved = savedLine({ freshness: hosts.freshness, ...(kept && { kept }) });
    if (saved !== null) context.say(saved);
    if (shown.some(({ type, action }) => action === 'newer' && type !== 'volume') && !overwrite)
      context.tell('`--overwrite` also undoes changes that were made after the backup');
    if (missing.length > 0)
      context.tell(
        `${missing.length} of ${shown.length} not back yet: do what the table says, then run this command again`,
      );
    tellFreshness(context, hosts.freshness);
  }
  return missing.length > 0 ? EXIT.failed : EXIT.done;
};

export const examples: CommandModule['examples'] = [
  ['shoal restore --dry-run mesh.json', 'show what would change'],
  ['shoal restore mesh.json', 'bring back what is missing'],
  ['shoal restore --overwrite mesh.json', 'also undo changes that were made after the backup'],
  ['shoal restore --host h1=n1 --host h2=n2 mesh.json', 'restore on hosts with other names'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<file>', 'a file that `shoal backup` wrote; - is standard input')
    .option('--dry-run', 'show what would change, but change nothing')
    .option('--overwrite', 'also undo changes that were made after the backup, except moves of volumes')
    .option(
      '--host <old=new>',
      'give a new host the settings, volumes and constraints of a lost one; repeatable',
      (pair: string, pairs: string[] = []) => [...pairs, pair],
    )
    .option('--force', 'restore a backup of another mesh even if this mesh has services of its own')
    .action((file: string, options: Options) => act((context) => restore(context, file, options)));
};
