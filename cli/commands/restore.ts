/** `shoal restore FILE`: brings back services and host settings that the mesh has lost or holds in an older state. */
import { resolve } from 'node:path';
import type { Backup, Envelope, HostInfo } from '../../protocol/contract/api.ts';
import type { Change } from '../backup/change.ts';
import type { StoredBackup } from '../backup/file.ts';
import { type Context, sayJson, tellFreshness } from '../context.ts';
import { CommandError, EXIT } from '../failure.ts';
import { savedLine } from '../output.ts';
import { table } from '../table.ts';
import type { CommandModule } from './command.ts';

interface Options {
  dryRun?: boolean;
  overwrite?: boolean;
  force?: boolean;
}

type Result = Change & { error: string | null };

const DEADLINE_MS = 30_000;
/** result for a volume that its host does not have any more */
const GONE = { action: 'impossible', detail: 'its host has lost it: tasks begin with an empty one' } as const;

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

const restoreService = async (
  context: Context,
  stored: StoredBackup,
  { at }: Change,
  changes: readonly Change[],
) => {
  const { withSharers } = await import('../backup/volumes.ts');
  return context.call('POST /deploy', { body: { services: withSharers(stored, at, changes), exact: true } });
};

const restoreHost = async (context: Context, { hosts }: StoredBackup, { at, host = '' }: Change) => {
  const { availabilityIn, labelsToSet } = await import('../backup/difference.ts');
  const stored = hosts[at]!;
  const params = { host };
  const answer = await context.call('POST /hosts/:host/labels', { params, body: labelsToSet(stored) });
  const availability = availabilityIn(stored);
  if (availability === null) return answer;
  return context.call('POST /hosts/:host/availability', { params, body: { availability } });
};

const restoreFile = async (
  context: Context,
  { files = [] }: StoredBackup,
  { at, action, differs }: Change,
) => {
  const { kind, name, stack, content, labels = {} } = files[at]!;
  const label = () =>
    context.call('POST /files/:kind/:name/labels', { params: { kind, name }, body: { labels } });
  if (action === 'update' && !differs.includes('content')) return label();
  const answer = await context.call('POST /files', { body: { kind, name, stack, ...content } });
  return differs.includes('labels') || (action === 'create' && Object.keys(labels).length > 0)
    ? label()
    : answer;
};

const restoreNetwork = (context: Context, { networks = [] }: StoredBackup, { at }: Change) =>
  context.call('POST /networks', { body: networks[at]! });

/**
 * Records which host has the volume's data. Returns null if that host has lost the volume: tasks then begin with an
 * empty one.
 */
const restoreVolume = async (context: Context, { volumes = [] }: StoredBackup, change: Change) => {
  const { name: volume, host = '', at } = change;
  const { isShared } = volumes[at]!;
  try {
    return await context.call('POST /volumes/:volume/use', { params: { volume }, body: { host, isShared } });
  } catch (error) {
    if (error instanceof CommandError && error.code === 'NOT_FOUND') return null;
    throw error;
  }
};

const restorerOf = ({ type }: Change) => {
  if (type === 'service') return restoreService;
  if (type === 'host') return restoreHost;
  return type === 'network' ? restoreNetwork : restoreFile;
};

/** Restores one item after the other and records its error, so that a refused service does not stop the others. */
const carryOut = async (context: Context, stored: StoredBackup, changes: readonly Change[]) => {
  const results: Result[] = [];
  const { volumeOf } = await import('../backup/volumes.ts');
  let kept: Envelope<unknown>['kept'];
  /** volumes whose host could not be recorded, with the reason */
  const failed = new Map<string, string>();
  const run = async (change: Change): Promise<Result> => {
    if (change.action !== 'create' && change.action !== 'update') return { ...change, error: null };
    if (change.type === 'volume') {
      const answer = await restoreVolume(context, stored, change);
      kept = answer?.kept ?? kept;
      return answer ? { ...change, error: null } : { ...change, ...GONE, error: null };
    }
    const missing =
      change.type === 'service' ? volumeOf(stored.services[change.at]!.spec, failed.keys()) : undefined;
    if (missing !== undefined) return { ...change, error: `its data: ${failed.get(missing)}` };
    kept = (await restorerOf(change)(context, stored, change, changes)).kept ?? kept;
    return { ...change, error: null };
  };
  for (const change of changes) {
    try {
      results.push(await run(change));
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      if (change.type === 'volume') failed.set(change.name, error.message);
      results.push({ ...change, error: error.message });
    }
  }
  return { results, kept };
};

const DONE = {
  create: 'created',
  update: 'restored',
  same: 'unchanged',
  newer: 'kept: changed since the backup',
  impossible: 'left out',
};
const WOULD = { ...DONE, create: 'would be created', update: 'would be restored' };

const textOf = (context: Context, results: readonly Result[], dryRun: boolean): string => {
  const words = dryRun ? WOULD : DONE;
  // Volumes are "located", not "created": they exist already, and only the record of their host is restored.
  const located = dryRun ? 'would be located' : 'located';
  const rows = results.map(({ type, name, action, differs, detail, error }) => [
    type,
    name,
    error === null
      ? type === 'volume' && action === 'create'
        ? located
        : words[action]
      : { text: 'failed', paint: context.style.bad },
    error ?? detail ?? differs.join(', '),
  ]);
  return rows.length === 0
    ? 'the backup holds no services and no settings of hosts'
    : table(['type', 'name', 'result', 'what'], rows, context.style);
};

const restore = async (context: Context, file: string, options: Options): Promise<number> => {
  const { dryRun = false, overwrite = false, force = false } = options;
  const { readBackup } = await import('../backup/file.ts');
  const { differences } = await import('../backup/difference.ts');
  const stored = readBackup(file === '-' ? file : resolve(context.io.cwd, file));
  const { data: held } = await context.call('GET /backup', { deadlineMs: DEADLINE_MS });
  checkMesh(stored, held, force);
  const hosts = await context.call('GET /hosts', {});
  const present = hosts.data.filter(({ state }: HostInfo) => state !== 'left');
  const policy = { isSameMesh: stored.mesh === held.mesh, overwrite };
  const changes = differences(stored, held, present, policy);
  const outcome = dryRun
    ? { results: changes.map((change) => ({ ...change, error: null })), kept: undefined }
    : await carryOut(context, stored, changes);
  const { results, kept } = outcome;
  if (context.json) sayJson(context, { data: results.map(({ at: _at, ...shown }) => shown), dryRun });
  else {
    context.say(textOf(context, results, dryRun));
    const saved = savedLine({ freshness: hosts.freshness, ...(kept && { kept }) });
    if (saved !== null) context.say(saved);
    if (results.some(({ action }) => action === 'newer'))
      context.tell('`--overwrite` also undoes changes that were made after the backup');
    tellFreshness(context, hosts.freshness);
  }
  return results.some(({ error }) => error !== null) ? EXIT.failed : EXIT.done;
};

export const examples: CommandModule['examples'] = [
  ['shoal restore --dry-run mesh.json', 'show what would change'],
  ['shoal restore mesh.json', 'bring back what is missing'],
  ['shoal restore --overwrite mesh.json', 'also undo changes that were made after the backup'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<file>', 'a file that `shoal backup` wrote; - is standard input')
    .option('--dry-run', 'show what would change, but change nothing')
    .option('--overwrite', 'also undo changes that were made after the backup')
    .option('--force', 'restore a backup of another mesh even if this mesh has services of its own')
    .action((file: string, options: Options) => act((context) => restore(context, file, options)));
};
