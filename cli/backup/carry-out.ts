/** Makes the changes of a restore, by the same requests that operators send. */
import type { Envelope } from '../../protocol/contract/api.ts';
import { lostAdvice } from '../../protocol/contract/lost-advice.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';
import type { Change } from './change.ts';
import { availabilityIn, labelsToSet } from './difference.ts';
import type { StoredBackup } from './file.ts';
import { type SavedVolume, savedVolumes, volumeOf, withSharers } from './volumes.ts';

export type Result = Change & { error: string | null };
type Kept = Envelope<unknown>['kept'];

const restoreService = (
  context: Context,
  stored: StoredBackup,
  { at }: Change,
  changes: readonly Change[],
) => {
  const services = withSharers(stored, at, changes);
  const names = services.map(({ Name }) => Name);
  const successors = stored.services.flatMap(({ name, succeeds }) =>
    succeeds && [name, ...succeeds].some((one) => names.includes(one)) ? [[name, succeeds] as const] : [],
  );
  const succeeds = successors.length > 0 && { succeeds: Object.fromEntries(successors) };
  return context.call('POST /deploy', { body: { services, exact: true, ...succeeds } });
};

const restoreHost = async (context: Context, { hosts }: StoredBackup, { at, host = '' }: Change) => {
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

const restoreObject = (context: Context, { objects = [] }: StoredBackup, { at }: Change) => {
  const { type, name, content } = objects[at]!;
  return context.call('POST /objects', { body: { type, name, content: content ?? '' } });
};

const restorerOf = ({ type }: Change) => {
  if (type === 'service') return restoreService;
  if (type === 'host') return restoreHost;
  if (type === 'object') return restoreObject;
  return type === 'network' ? restoreNetwork : restoreFile;
};

/** Records which host has the volume's files, or that none has them. A dry run asks too, since only the hosts know. */
async function restoreVolume(
  context: Context,
  { name: volume, hostName, isShared, isGlobal = false, at }: SavedVolume & { at: string },
  change: Change,
  dryRun: boolean,
): Promise<{ change: Change; kept?: Kept }> {
  const { host, action } = change;
  const params = { volume };
  if (action === 'update') {
    if (dryRun) return { change };
    const body = { host: host ?? '', isShared };
    return { change, kept: (await context.call('POST /volumes/:volume/use', { params, body })).kept };
  }
  const body = { hostName, at, dryRun, ...(isGlobal ? { isGlobal } : { isShared }), ...(host && { host }) };
  const { data, kept } = await context.call('POST /volumes/:volume/locate', { params, body });
  if (data === 'found') return { change, kept };
  if (data === 'settled') return { change: { ...change, action: 'same' } };
  const detail = `its tasks wait for its files: ${lostAdvice(volume, isGlobal)}`;
  return { change: { ...change, action: 'impossible', detail }, kept };
}

/** Restores one item after the other and records its error, so that a refused service does not stop the others. */
export async function carryOut(
  context: Context,
  stored: StoredBackup,
  changes: readonly Change[],
  dryRun: boolean,
): Promise<{ results: Result[]; kept: Kept }> {
  const results: Result[] = [];
  const volumes = savedVolumes(stored);
  let kept: Kept;
  /** volumes whose state could not be recorded, with the reason */
  const failed = new Map<string, string>();
  const run = async (change: Change): Promise<Result> => {
    if (change.action !== 'create' && change.action !== 'update') return { ...change, error: null };
    if (change.type === 'volume') {
      const done = await restoreVolume(context, { ...volumes[change.at]!, at: stored.at }, change, dryRun);
      kept = done.kept ?? kept;
      return { ...done.change, error: null };
    }
    if (change.type === 'service') {
      const specs = withSharers(stored, change.at, changes);
      const [missing] = specs.flatMap((spec) => volumeOf(spec, failed.keys()) ?? []);
      if (missing !== undefined) return { ...change, error: `its data: ${failed.get(missing)}` };
    }
    if (!dryRun) kept = (await restorerOf(change)(context, stored, change, changes)).kept ?? kept;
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
}
