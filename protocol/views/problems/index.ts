/** Lists what is wrong in the mesh now. To add a kind, write its file, and name it here, in `ProblemKind`, `PROBLEM_KINDS` and `CURES`. */

import { stackMates } from '../../auction/start-order/dependency-down.ts';
import type { Fix, Problem } from '../../base/contract/problems.ts';
import { CURES } from '../../base/formats/cures.ts';
import { groupProblems, problemsToFix } from '../../base/formats/problem-groups.ts';
import { subjectId } from '../../base/formats/problem-kinds.ts';
import { byKey } from '../../base/formats/state.ts';
import type { State } from '../../base/state.ts';
import { isDrillStack } from '../../base/words/clones.ts';
import { manualFix } from '../../base/words/fixes.ts';
import { hostName, presentHosts } from '../../membership/verdict/view.ts';
import { mutesOf } from '../../model/objects/mutes.ts';
import { list } from '../../model/objects/store.ts';
import { target } from '../../model/objects/types/target.ts';
import { isAtStop, isOneOff, type Service } from '../../model/services/read.ts';
import { allLostWrites } from '../../model/volumes/abandoned.ts';
import { openFailovers } from '../../model/volumes/failovers.ts';
import { type Domain, domainsOf } from '../../network/domains/routes.ts';
import { zonesOf } from '../../network/domains/zones/zone.ts';
import { backupPlans } from '../backups/plans.ts';
import { scheduledDrills } from '../clone/drills.ts';
import { type ServiceReport, serviceReport } from '../queries/services.ts';
import { consoleAccess, domainAccess, serviceAccess } from './access.ts';
import { withAddressHealth } from './address-health.ts';
import { beganEmpty, unsavedData } from './anonymous-data.ts';
import { backupProblem } from './backups.ts';
import { largePackets, noHeartbeats, noLink } from './bad-paths.ts';
import { noCallBack, secondSite } from './behind-nat.ts';
import { cannotGrow } from './cannot-grow.ts';
import { withCauses } from './causes.ts';
import { certificate } from './certificate.ts';
import { crashing, slowCrashes } from './crashing.ts';
import { dataDiskFull, diskFull } from './disk-full.ts';
import { domainFault, domainUnreachable } from './domain-fault.ts';
import { drillFailed } from './drill-failed.ts';
import { engineDown } from './engine-down.ts';
import { failedOver } from './failed-over.ts';
import { failingStarts } from './failing-starts.ts';
import type { Check } from './finding.ts';
import { frozen } from './frozen.ts';
import { hostFailed } from './host-failed.ts';
import { hostFault } from './host-fault.ts';
import { hostReplaced } from './host-replaced.ts';
import { hostSilent } from './host-silent.ts';
import { hostTooOld } from './host-too-old.ts';
import { imageCheck } from './image-check.ts';
import { jobFailed } from './job-failed.ts';
import { jobUndone, withJobsBeforeRollback } from './job-undone.ts';
import { longPause } from './long-pause.ts';
import { lostWrites } from './lost-writes.ts';
import { noMemory } from './no-memory.ts';
import { noRoom } from './no-room.ts';
import { notListening } from './not-listening.ts';
import { outOfMemory } from './out-of-memory.ts';
import { outdatedFiles } from './outdated-files.ts';
import { overlayFault } from './overlay-fault.ts';
import { pathFails } from './path-fails.ts';
import { proxyFault, proxyOverloaded } from './proxy-fault.ts';
import { publicDnsFault } from './public-dns.ts';
import { hostRebooting, rebootExcuses } from './rebooting.ts';
import { requestsFail } from './requests-fail.ts';
import { dispute } from './revocation.ts';
import { rolledBack } from './rolled-back.ts';
import { runFailed, runStuck } from './run-failed.ts';
import { serverError } from './server-error.ts';
import { serviceFault } from './service-fault.ts';
import { stackExpires } from './stack-expires.ts';
import { standbyLate } from './standby-late.ts';
import { stoppedData } from './stopped-data.ts';
import { targetFails } from './targets.ts';
import { tasksMissing } from './tasks-missing.ts';
import { hostUnencrypted, serviceUnencrypted } from './unencrypted.ts';
import { unhealthy } from './unhealthy.ts';
import { updateStopped } from './update-stopped.ts';
import { waitsForData } from './waits-for-data.ts';

/**
 * Checks by topic, of which the first finding counts. The topic is part of the key, so a silent host that then fails stays one
 * problem.
 */
type Topics<Subject> = Record<string, Check<Subject>[]>;

const OF_HOSTS = {
  engine: [engineDown],
  disk: [diskFull],
  data: [dataDiskFull],
  memory: [noMemory],
  encryption: [hostUnencrypted],
  agent: [dispute, hostFault],
  version: [hostTooOld],
  proxy: [proxyOverloaded, proxyFault],
  site: [noCallBack, secondSite],
};
const OF_SERVICES = {
  access: [serviceAccess],
  tasks: [
    frozen,
    waitsForData,
    runStuck,
    runFailed,
    jobFailed,
    unhealthy,
    crashing,
    failingStarts,
    tasksMissing,
  ],
  undone: [jobUndone],
  listening: [notListening],
  files: [outdatedFiles],
  crashes: [slowCrashes],
  paths: [pathFails, serverError],
  memory: [outOfMemory],
  update: [rolledBack, updateStopped],
  service: [serviceFault],
  standby: [standbyLate, longPause],
  emptied: [beganEmpty],
  unsaved: [unsavedData],
  images: [imageCheck],
  encryption: [serviceUnencrypted],
  expiry: [stackExpires],
  growth: [cannotGrow],
};
const OF_STOPPED = {
  tasks: [stoppedData],
  standby: [standbyLate],
  emptied: [beganEmpty],
  unsaved: [unsavedData],
  expiry: [stackExpires],
};
const OF_DOMAINS = {
  certificate: [certificate],
  routes: [domainFault, requestsFail],
  console: [consoleAccess],
  rule: [domainAccess],
  outside: [domainUnreachable],
};
const OF_ZONES = { zone: [publicDnsFault] };
const OF_BACKUPS = { backup: [backupProblem] };
const OF_FAILOVERS = { takeover: [failedOver] };
const OF_LOST_WRITES = { writes: [lostWrites] };
const OF_DRILLS = { drill: [drillFailed] };
const OF_TARGETS = { target: [targetFails] };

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
      const fixes = found.fixes ?? [manualFix(CURES[found.kind])];
      return { key: `${topic}:${id}`, subject, ...found, fixes };
    }
    return [];
  });
}

export const serviceProblems = (state: State, report: ServiceReport): Problem[] =>
  withAddressHealth(
    state,
    findIn(state, OF_SERVICES, report, report.info.id, { type: 'service', name: report.info.name }),
  );

export const domainProblems = (state: State, domain: Domain): Problem[] =>
  findIn(state, OF_DOMAINS, domain, domain.name, { type: 'domain', name: domain.name });

/** Reads the problems of these services' stacks once, and returns a function for the fixes that `shoal status` shows for one of them. */
export function serviceFixes(state: State, services: readonly Service[]): (service: Service) => Fix[] {
  const mates = new Set(services.flatMap((service) => [service, ...stackMates(state, service)]));
  const reports = [...mates].map((one) => serviceReport(state, one));
  const all = groupProblems(listProblems(state, reports));
  const groups = [...all.filter(({ severity }) => severity === 'critical'), ...all];
  return ({ id }) => {
    const isOwn = (problem: Problem): boolean => subjectId(problem) === id;
    const group = groups.find(({ cause, effects }) => [cause, ...effects].some(isOwn));
    const toFix = group ? problemsToFix(group) : [];
    return (toFix.find(isOwn) ?? toFix[0])?.fixes ?? [];
  };
}

export function listProblems(
  state: State,
  reports: readonly ServiceReport[] = [...state.services.values()].map((one) => serviceReport(state, one)),
  isWanted: (problem: Problem) => boolean = () => true,
): Problem[] {
  const mutes = mutesOf(state);
  const excusedUntil = rebootExcuses(state);
  const find = <T>(topics: Topics<T>, about: T, id: string, subject: Problem['subject']): Problem[] =>
    findIn(state, topics, about, id, subject).map((found) => {
      const mutedUntil = mutes.get(`${found.kind}:${subject.name}`) ?? excusedUntil(found.kind, id);
      return mutedUntil ? { ...found, mutedUntil } : found;
    });
  const ofHosts = {
    ...OF_HOSTS,
    host: [hostRebooting, hostReplaced, hostFailed, noHeartbeats(state), hostSilent],
    overlay: [overlayFault(state)],
    link: [noLink(state)],
    packets: [largePackets(state)],
  };
  const ofServices = { ...OF_SERVICES, room: [noRoom(state)] };
  const problems = [
    ...presentHosts(state).flatMap((host) =>
      find(ofHosts, host, host, { type: 'host', name: hostName(state, host) }),
    ),
    // `shoal run` tells its caller how the command has ended, and a drill has a result of its own.
    ...reports
      .filter(({ service }) => !isOneOff(service) && !isDrillStack(service.stack))
      .flatMap((one) =>
        find(isAtStop(one.service) ? OF_STOPPED : ofServices, one, one.info.id, {
          type: 'service',
          name: one.info.name,
        }).map((problem) => withJobsBeforeRollback(state, one.service, problem)),
      ),
    ...domainsOf(state).flatMap((one) => find(OF_DOMAINS, one, one.name, { type: 'domain', name: one.name })),
    ...zonesOf(state).flatMap((one) => find(OF_ZONES, one, one.name, { type: 'domain', name: one.name })),
    ...backupPlans(state).flatMap((one) =>
      find(OF_BACKUPS, one, one.name, { type: 'backup', name: one.name }),
    ),
    ...openFailovers(state).flatMap((one) =>
      find(OF_FAILOVERS, one, one.id, { type: 'stack', name: one.stack }),
    ),
    ...allLostWrites(state).flatMap((one) =>
      find(OF_LOST_WRITES, one, `${one.volume}/${one.host}`, { type: 'volume', name: one.volume }),
    ),
    ...scheduledDrills(state).flatMap((one) =>
      find(OF_DRILLS, one, one.name, { type: 'drill', name: one.name }),
    ),
    ...list(state, target).flatMap((one) =>
      find(OF_TARGETS, one, one.id, { type: 'target', name: one.name }),
    ),
  ];
  return withAddressHealth(state, withCauses(state, problems.filter(isWanted).sort(byKey), reports));
}
