/**
 * Lists what is wrong in the mesh now. To add a kind, write its file, and name it here, in `ProblemKind`,
 * `PROBLEM_KINDS` and `MANUAL_FIXES`.
 */

import { stackMates } from '../../auction/start-order/dependency-down.ts';
import type { Fix, Problem } from '../../base/contract/problems.ts';
import { MANUAL_FIXES } from '../../base/formats/cures.ts';
import { groupProblems, problemsToFix } from '../../base/formats/problem-groups.ts';
import { causalRoleOf, problemSubjectId } from '../../base/formats/problem-kinds.ts';
import { compareByKey } from '../../base/formats/state.ts';
import type { State } from '../../base/state.ts';
import { isDrillStack } from '../../base/words/clones.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { hostName, presentHosts } from '../../membership/verdict/view.ts';
import { mutesOf } from '../../model/objects/mutes.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { alertTargetType } from '../../model/objects/types/target.ts';
import { isOneOff, isStopped, type Service } from '../../model/services/read.ts';
import { allAbandonedWrites } from '../../model/volumes/abandoned.ts';
import { allAnonymousVolumes } from '../../model/volumes/anonymous.ts';
import { openStackFailovers } from '../../model/volumes/failovers.ts';
import { type Domain, domainsOf } from '../../network/domains/routes.ts';
import { publicZones } from '../../network/domains/zones/zone.ts';
import { backupPlans } from '../backups/plans.ts';
import { scheduledDrills } from '../clone/drills.ts';
import { type ServiceReport, serviceReport } from '../queries/services.ts';
import { consoleAccessRuleProblem, domainAccessRuleProblem, serviceAccessRuleProblem } from './access.ts';
import { withStackDomainsAndPorts } from './address-health.ts';
import { backupProblem } from './backups.ts';
import { largePacketLossCheck, noHeartbeatsCheck, noLinkCheck } from './bad-paths.ts';
import { noInboundConnectProblem, secondNatSiteProblem } from './behind-nat.ts';
import { cannotScaleUpProblem } from './cannot-grow.ts';
import { withCauses } from './causes.ts';
import { certificateProblem } from './certificate.ts';
import { containerReplacedProblem } from './container-replaced.ts';
import { crashingProblem, slowCrashesProblem } from './crashing.ts';
import { dataDiskFullProblem, diskFullProblem } from './disk-full.ts';
import { domainUnreachableProblem, routeWithoutTaskProblem } from './domain-fault.ts';
import { drillFailedProblem } from './drill-failed.ts';
import { engineDownProblem } from './engine-down.ts';
import { failedOverProblem } from './failed-over.ts';
import { failingStartsProblem } from './failing-starts.ts';
import type { ProblemCheck } from './finding.ts';
import { fencedTaskProblem } from './frozen.ts';
import { hostFailedProblem } from './host-failed.ts';
import { hostFaultProblem } from './host-fault.ts';
import { hostMaybeReplacedProblem } from './host-replaced.ts';
import { hostSilentProblem } from './host-silent.ts';
import { hostTooOldProblem } from './host-too-old.ts';
import { autoUpdateStuckProblem } from './image-check.ts';
import { jobFailedProblem } from './job-failed.ts';
import { lostJobWorkProblem, withOlderDataFirst } from './job-undone.ts';
import { longSyncPauseProblem } from './long-pause.ts';
import { lostWritesProblem, missedVolumeProblem } from './lost-writes.ts';
import { hostMemoryProblem } from './no-memory.ts';
import { noSpareCapacityCheck } from './no-room.ts';
import { notListeningProblem } from './not-listening.ts';
import { oomKillProblem } from './out-of-memory.ts';
import { outdatedMountsProblem } from './outdated-files.ts';
import { overlayFaultCheck } from './overlay-fault.ts';
import { withLoadFirst } from './overload.ts';
import { failingUrlPathProblem } from './path-fails.ts';
import { closedPortProblem } from './port-closed.ts';
import { proxyFaultProblem, proxyOverloadProblem } from './proxy-fault.ts';
import { publicDnsProblem } from './public-dns.ts';
import { hostRebootingProblem, rebootMutes } from './rebooting.ts';
import { failingRequestsProblem, lastRoutedService } from './requests-fail.ts';
import { removalDisputeProblem } from './revocation.ts';
import { rolledBackProblem } from './rolled-back.ts';
import { jobRunFailedProblem, jobRunStuckProblem } from './run-failed.ts';
import { jobRunWithheldProblem } from './run-withheld.ts';
import { frontPageErrorProblem } from './server-error.ts';
import { portOrNameClashProblem } from './service-fault.ts';
import { refusedRequestProblem } from './socket-refused.ts';
import { stackExpiresProblem } from './stack-expires.ts';
import { standbyLateProblem } from './standby-late.ts';
import { stoppedDataGoneProblem } from './stopped-data.ts';
import { withStoppedDependencyFirst } from './stopped-dependency.ts';
import { alertTargetProblem } from './targets.ts';
import { tasksMissingProblem } from './tasks-missing.ts';
import {
  pendingEncryptionProblem,
  unencryptedHostProblem,
  unencryptedServiceProblem,
} from './unencrypted.ts';
import { unhealthyTaskProblem } from './unhealthy.ts';
import { updateStoppedProblem } from './update-stopped.ts';
import { waitsForDataProblem } from './waits-for-data.ts';

/**
 * Checks by topic, of which the first finding counts. The topic is part of the key, so a silent host that
 * then fails stays one problem.
 */
type Topics<Subject> = Record<string, ProblemCheck<Subject>[]>;

const OF_HOSTS = {
  engine: [engineDownProblem],
  disk: [diskFullProblem],
  data: [dataDiskFullProblem],
  memory: [hostMemoryProblem],
  encryption: [unencryptedHostProblem, pendingEncryptionProblem],
  agent: [removalDisputeProblem, hostFaultProblem],
  version: [hostTooOldProblem],
  proxy: [proxyOverloadProblem, proxyFaultProblem],
  site: [noInboundConnectProblem, secondNatSiteProblem],
};
const OF_SERVICES = {
  access: [serviceAccessRuleProblem],
  tasks: [
    fencedTaskProblem,
    waitsForDataProblem,
    jobRunWithheldProblem,
    jobRunStuckProblem,
    jobRunFailedProblem,
    jobFailedProblem,
    unhealthyTaskProblem,
    crashingProblem,
    failingStartsProblem,
    tasksMissingProblem,
  ],
  undone: [lostJobWorkProblem],
  container: [containerReplacedProblem],
  listening: [notListeningProblem],
  files: [outdatedMountsProblem],
  crashes: [slowCrashesProblem],
  paths: [failingUrlPathProblem, frontPageErrorProblem],
  memory: [oomKillProblem],
  update: [rolledBackProblem, updateStoppedProblem],
  service: [portOrNameClashProblem],
  port: [closedPortProblem],
  socket: [refusedRequestProblem],
  standby: [standbyLateProblem, longSyncPauseProblem],
  images: [autoUpdateStuckProblem],
  encryption: [unencryptedServiceProblem],
  expiry: [stackExpiresProblem],
  growth: [cannotScaleUpProblem],
};
const OF_STOPPED = {
  tasks: [stoppedDataGoneProblem],
  update: [rolledBackProblem],
  standby: [standbyLateProblem],
  expiry: [stackExpiresProblem],
};
const OF_DOMAINS = {
  certificate: [certificateProblem],
  routes: [routeWithoutTaskProblem, failingRequestsProblem],
  console: [consoleAccessRuleProblem],
  rule: [domainAccessRuleProblem],
  outside: [domainUnreachableProblem],
};
const OF_ZONES = { zone: [publicDnsProblem] };
const OF_BACKUPS = { backup: [backupProblem] };
const OF_FAILOVERS = { takeover: [failedOverProblem] };
const OF_LOST_WRITES = { writes: [lostWritesProblem] };
const OF_MISSED_VOLUMES = { missed: [missedVolumeProblem] };
const OF_DRILLS = { drill: [drillFailedProblem] };
const OF_TARGETS = { target: [alertTargetProblem] };

function findIn<T>(
  state: State,
  topics: Topics<T>,
  about: T,
  id: string,
  subject: Problem['subject'],
): Problem[] {
  return Object.entries(topics).flatMap(([topic, checks]) => {
    for (const check of checks) {
      const found = check(state, about);
      if (!found) continue;
      const fixes = found.fixes ?? [fixWithoutCommand(MANUAL_FIXES[found.kind])];
      return { key: `${topic}:${id}`, subject, ...found, fixes };
    }
    return [];
  });
}

type Find = <T>(topics: Topics<T>, about: T, id: string, subject: Problem['subject']) => Problem[];

const lostWritesProblems = (state: State, find: Find): Problem[] => [
  ...allAbandonedWrites(state).flatMap((one) =>
    find(OF_LOST_WRITES, one, `${one.volume}/${one.host}`, { type: 'volume', name: one.volume }),
  ),
  ...allAnonymousVolumes(state).flatMap((one) =>
    one.isMissed ? find(OF_MISSED_VOLUMES, one, one.volume, { type: 'volume', name: one.volume }) : [],
  ),
];

export const serviceProblems = (state: State, report: ServiceReport): Problem[] =>
  withStackDomainsAndPorts(
    state,
    findIn(state, OF_SERVICES, report, report.info.id, { type: 'service', name: report.info.name }).map(
      (problem) => withLoadFirst(state, [report.service], problem),
    ),
  );

const withLoadOf =
  (state: State, { routes }: Domain) =>
  (problem: Problem) =>
    withLoadFirst(
      state,
      routes.flatMap(({ service, redirect }) => (redirect === null ? service : [])),
      problem,
    );

export const domainProblems = (state: State, domain: Domain): Problem[] =>
  findIn(state, OF_DOMAINS, domain, domain.name, { type: 'domain', name: domain.name }).map(
    withLoadOf(state, domain),
  );

/**
 * Reads the problems of these services' stacks once, and returns a function for the fixes that `shoal status`
 * shows for one of them.
 */
export function serviceFixes(state: State, services: readonly Service[]): (service: Service) => Fix[] {
  const mates = new Set(services.flatMap((service) => [service, ...stackMates(state, service)]));
  const reports = [...mates].map((one) => serviceReport(state, one));
  const all = groupProblems(listProblems(state, reports));
  const groups = [...all.filter(({ severity }) => severity === 'critical'), ...all];
  return ({ id }) => {
    const isOwn = (problem: Problem): boolean => problemSubjectId(problem) === id;
    const group = groups.find(({ cause, effects }) => [cause, ...effects].some(isOwn));
    const toFix = group ? problemsToFix(group) : [];
    return (toFix.find(isOwn) ?? toFix[0])?.fixes ?? [];
  };
}

/** A service may fail through no fault of its release. */
function withLikelyCausesFirst(state: State, service: Service, problem: Problem): Problem {
  const isFailing =
    ['failure', 'answers'].includes(causalRoleOf(problem)) || problem.kind === 'requests-fail';
  if (!isFailing) return problem;
  const explained = withOlderDataFirst(state, service, problem);
  // A fence pauses tasks, whatever they depend on.
  return problem.kind === 'frozen' ? explained : withStoppedDependencyFirst(state, service, explained);
}

export function listProblems(
  state: State,
  reports: readonly ServiceReport[] = [...state.services.values()].map((one) => serviceReport(state, one)),
  isWanted: (problem: Problem) => boolean = () => true,
): Problem[] {
  const mutes = mutesOf(state);
  const excusedUntil = rebootMutes(state);
  const find: Find = (topics, about, id, subject) =>
    findIn(state, topics, about, id, subject).map((found) => {
      const mutedUntil = mutes.get(`${found.kind}:${subject.name}`) ?? excusedUntil(found.kind, id);
      return mutedUntil ? { ...found, mutedUntil } : found;
    });
  const ofHosts = {
    ...OF_HOSTS,
    host: [
      hostRebootingProblem,
      hostMaybeReplacedProblem,
      hostFailedProblem,
      noHeartbeatsCheck(state),
      hostSilentProblem,
    ],
    overlay: [overlayFaultCheck(state)],
    link: [noLinkCheck(state)],
    packets: [largePacketLossCheck(state)],
  };
  const ofServices = { ...OF_SERVICES, room: [noSpareCapacityCheck(state)] };
  const problems = [
    ...presentHosts(state).flatMap((host) =>
      find(ofHosts, host, host, { type: 'host', name: hostName(state, host) }),
    ),
    // `shoal run` tells its caller how the command has ended, and a drill has a result of its own.
    ...reports
      .filter(({ service }) => !isOneOff(service) && !isDrillStack(service.stack))
      .flatMap((one) =>
        find(isStopped(one.service) ? OF_STOPPED : ofServices, one, one.info.id, {
          type: 'service',
          name: one.info.name,
        }).map((problem) =>
          withLikelyCausesFirst(state, one.service, withLoadFirst(state, [one.service], problem)),
        ),
      ),
    ...domainsOf(state).flatMap((one) =>
      find(OF_DOMAINS, one, one.name, { type: 'domain', name: one.name })
        .map(withLoadOf(state, one))
        .map((problem) => {
          const service = lastRoutedService(one);
          return service ? withLikelyCausesFirst(state, service, problem) : problem;
        }),
    ),
    ...publicZones(state).flatMap((one) => find(OF_ZONES, one, one.name, { type: 'domain', name: one.name })),
    ...backupPlans(state).flatMap((one) =>
      find(OF_BACKUPS, one, one.name, { type: 'backup', name: one.name }),
    ),
    ...openStackFailovers(state).flatMap((one) =>
      find(OF_FAILOVERS, one, one.id, { type: 'stack', name: one.stack }),
    ),
    ...lostWritesProblems(state, find),
    ...scheduledDrills(state).flatMap((one) =>
      find(OF_DRILLS, one, one.name, { type: 'drill', name: one.name }),
    ),
    ...loadObjects(state, alertTargetType).flatMap((one) =>
      find(OF_TARGETS, one, one.id, { type: 'target', name: one.name }),
    ),
  ];
  return withStackDomainsAndPorts(
    state,
    withCauses(state, problems.filter(isWanted).sort(compareByKey), reports),
  );
}
