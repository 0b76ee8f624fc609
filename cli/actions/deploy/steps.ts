/** The steps of a deploy, from reading the compose files to the end of the wait. `shoal deploy` and `shoal compose` share them. */

import type { PartialDeploy } from '../../../protocol/base/contract/partial-deploy.ts';
import type { PullChoice, ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { wantedOf } from '../../../protocol/base/wait/standing.ts';
import { EXIT } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import { type Context, show } from '../../connection/context.ts';
import { createDetails, type Details } from '../../connection/details.ts';
import { untilDeployProtected } from '../../follow/domains/access-rules.ts';
import { type Deployed, domainsAnswer } from '../../follow/domains/deployed.ts';
import { recordNotes } from '../../follow/domains/records.ts';
import { resultTable, tellDeployed, tellResults } from '../../follow/results.ts';
import { untilOldEnded } from '../../follow/wait/old-containers.ts';
import { monitorQuery, type ReleaseOptions, settle } from '../../follow/wait/settle.ts';
import { watchTrials } from '../backup/trials.ts';
import { storeFile, wayBack } from './after-deploy.ts';
import { listAnonymous, tellAnonymous } from './anonymous-notes.ts';
import { withClientProxies } from './client-proxies.ts';
import { showPlan } from './dry-run.ts';
import { checkExternalNetworks } from './external-networks.ts';
import { tellFileNotes } from './file-notes.ts';
import { foreignBackupNotes } from './foreign-backups.ts';
import { tellLeftovers, tellPruned } from './left-out.ts';
import { chooseLiveFolders, tellKeptEdits, withoutCopyNotes } from './live-folders.ts';
import { checkLocalFiles } from './local-files.ts';
import { refuseOldAgent } from './old-agent.ts';
import { oldTaskNotes } from './old-task-notes.ts';
import { confirmCopies, replaceCompose } from './replace-compose.ts';
import { tellServerErrors } from './server-errors.ts';
import { confirmUnmounts } from './unmounted.ts';

export interface DeployOptions extends ReleaseOptions {
  prune?: boolean;
  /** `prune` keeps the services of inactive profiles */
  sparesProfiles?: boolean;
  /** the flag that a note advises for services that have left the file; null if the command has none */
  pruneFlag?: string | null;
  pull?: PullChoice;
  /** replaces containers even if nothing has changed */
  renew?: boolean;
  /** runs finished jobs again if they are named or have a bind mount */
  rerun?: boolean;
  /** asks nothing at a terminal */
  yes?: boolean;
  dryRun?: boolean;
  verbose?: boolean;
  expires?: number | 'never';
  replaceCompose?: boolean;
  /** mounts new read-only folders of the project directly where it can */
  mountsFolders?: boolean;
  /** false: `--no-build` */
  build?: boolean;
  /** the services differ from their files, so these are not stored */
  isEdited?: boolean;
  /** also waits until the containers that were replaced or removed have ended */
  awaitsOld?: boolean;
  /** does not check that visitors reach the services */
  skipsDomains?: boolean;
}

/** Builds images only if the files ask for any. A dry run builds none. */
async function withBuilt(
  context: Context,
  services: ServiceSpec[],
  { builds }: Loaded,
  { build, dryRun = false }: DeployOptions,
): Promise<ServiceSpec[]> {
  if (builds.length === 0) return services;
  const { buildImages } = await import('../build/images.ts');
  const mode = build === undefined ? 'missing' : build ? 'always' : 'never';
  return buildImages(context, services, builds, { mode, isDry: dryRun });
}

function partOf(
  { named, alsoInFile }: Loaded,
  { prune, sparesProfiles, renew, rerun }: DeployOptions,
): PartialDeploy {
  const part: PartialDeploy = {};
  if (named.length > 0) part.named = named;
  if (named.length > 0 || (prune && sparesProfiles)) part.alsoInFile = alsoInFile;
  if (renew) part.renew = true;
  if (rerun && named.length > 0) part.rerun = true;
  return part;
}

/** Runs the checks that come before a deploy, builds and sends its images, and returns its request. */
export async function prepareRequest(context: Context, loaded: Loaded, options: DeployOptions) {
  const { stack, services: written, files, binds, externalNetworks, sharedVolumes } = loaded;
  const { prune, pull, expires } = options;
  const part = partOf(loaded, options);
  await refuseOldAgent(context);
  // The route of --replace-compose does not take all keys of a deploy.
  const isPlain = !options.replaceCompose;
  if (isPlain && sharedVolumes.length > 0) part.sharedVolumes = sharedVolumes;
  if (isPlain && options.rerun && binds.length > 0) part.rerun = true;
  const local = binds.filter((one) => one.isOfProject || one.written.startsWith('~'));
  if (isPlain && local.length > 0)
    part.checkout = Object.fromEntries(local.map((one) => [one.path, one.written]));
  await checkExternalNetworks(context, stack, written, externalNetworks);
  const given = withClientProxies(context, stack, written);
  const rest = { stack, ...part, ...(files.length > 0 && { files }), ...(prune && { prune: true }) };
  await checkLocalFiles(context, { ...rest, services: given }, binds);
  return {
    ...rest,
    services: await withBuilt(context, given, loaded, options),
    ...(pull && { pull }),
    ...(expires && { expiresMs: expires === 'never' ? null : expires }),
  };
}

async function carryOut(
  context: Context,
  details: Details,
  loaded: Loaded,
  options: DeployOptions,
): Promise<number> {
  const isLikeCompose = Boolean(options.mountsFolders || options.replaceCompose);
  const chosen = await chooseLiveFolders(context, loaded, isLikeCompose);
  const liveFolders = chosen.map(({ folder }) => folder);
  tellFileNotes(context, details, withoutCopyNotes(loaded, liveFolders));
  if (options.replaceCompose) await confirmCopies(context, loaded, liveFolders, options);
  const prepared = await prepareRequest(context, loaded, options);
  const body = liveFolders.length > 0 ? { ...prepared, liveFolders } : prepared;
  const { stack, services } = body;
  const store = async () => {
    if (body.named || options.isEdited) return;
    tellResults(context, [{ notes: await storeFile(context, stack, loaded.merged(services)) }]);
  };
  const confirm = () => untilDeployProtected(context, services);
  const isVisited = !options.detach && !options.skipsDomains;
  const isReachable = async (results: readonly Deployed[]) =>
    !isVisited || domainsAnswer(context, stack, results, options.timeout);
  if (body.prune && !body.alsoInFile) await tellPruned(context, stack, loaded.inactive);
  const hasBackup = services.some(({ Labels }) => Labels?.[BACKUP_LABEL]);
  const untilTried =
    hasBackup && !options.dryRun && !options.detach ? await watchTrials(context, stack) : () => EXIT.done;
  if (options.replaceCompose) {
    const request = { ...body, timeoutMs: options.timeout, ...monitorQuery(options), dryRun: options.dryRun };
    const code = await replaceCompose(context, request, options.detach ?? false, (results) =>
      resultTable(context, results),
    );
    if (!options.dryRun && !options.detach) await store();
    if (code !== EXIT.done || options.dryRun) return code;
    const created = services.map(({ Name }): Deployed => ({ service: Name, result: 'created' }));
    const ofDomains = (await isReachable(created)) ? EXIT.done : EXIT.failed;
    if (isVisited) await tellServerErrors(context, stack);
    return (await confirm()) || ofDomains || untilTried();
  }
  if (options.dryRun) return showPlan(context, body);
  if (!options.yes) await confirmUnmounts(context, body);
  const anonymous = options.detach ? null : await listAnonymous(context);
  const envelope = await context.call('POST /deploy', { body, query: monitorQuery(options) });
  if (!context.json) tellDeployed(context, details, envelope.data);
  tellLeftovers(context, envelope.notInFile ?? [], loaded.inactive, options.pruneFlag);
  if (!context.json || options.detach) show(context, envelope, (results) => resultTable(context, results));
  await store();
  const foreign = foreignBackupNotes(context, stack, services, envelope.data);
  const wanted = wantedOf(services, envelope.data);
  // A new name counts as pointing to the hosts only once its zone has been read.
  const verify = () => recordNotes(context, services).then(() => isReachable(envelope.data));
  const code = options.detach
    ? EXIT.done
    : await settle(context, wanted, { ...options, details, verify }, envelope, (causes) =>
        wayBack(context, stack, envelope.data, causes),
      );
  if (code !== EXIT.done) tellKeptEdits(context, loaded, chosen, envelope.data);
  const changed = envelope.data.filter(({ result }) => result === 'updated' || result === 'removed');
  if (options.awaitsOld && code === EXIT.done) await untilOldEnded(context, changed);
  const ofOld = options.detach || code !== EXIT.done ? [] : oldTaskNotes(context, wanted);
  if (!options.detach) await tellAnonymous(context, anonymous, envelope.data);
  const ofRecords = options.detach ? [] : await recordNotes(context, services);
  tellResults(context, [{ notes: [...(await foreign), ...ofRecords, ...(await ofOld)] }]);
  if (isVisited && code === EXIT.done) await tellServerErrors(context, stack);
  return (await confirm()) || code || untilTried();
}

/** Deploys what `loadFiles` has read, and returns the exit code. */
export async function deployFiles(context: Context, loaded: Loaded, options: DeployOptions): Promise<number> {
  const details = createDetails(context, Boolean(options.verbose || options.dryRun));
  try {
    const code = await carryOut(context, details, loaded, options);
    if (code !== EXIT.done) details.release();
    return code;
  } catch (error) {
    details.release();
    throw error;
  }
}
