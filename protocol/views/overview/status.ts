/** Answers "is all well?" for the mesh or for one stack. */

import type { Problem } from '../../base/contract/problems.ts';
import type { ReleaseTrialStatus, StatusInfo } from '../../base/contract/status.ts';
import { PROBLEM_KINDS } from '../../base/formats/problem-kinds.ts';
import type { State } from '../../base/state.ts';
import { hostState, presentHosts } from '../../membership/verdict/view.ts';
import { routesOf } from '../../model/services/routes.ts';
import { servicesUsingVolume } from '../../model/volumes/of-slot.ts';
import { isMeshEncryptionPending } from '../../network/overlay/encrypted.ts';
import { backupPlans } from '../backups/plans.ts';
import { listAddressHealth } from '../problems/address-health.ts';
import { listProblems } from '../problems/index.ts';
import { type ServiceReport, serviceReport, unopenedPorts } from '../queries/services.ts';
import { responseChangeFindings } from '../release/differences.ts';
import { releaseOutcomeOf } from '../release/outcome.ts';
import { listRisks } from '../risks/index.ts';

export function overallStatus(state: State, stack?: string): StatusInfo {
  const reports = [...state.services.values()]
    .filter((service) => stack === undefined || service.stack === stack)
    .map((service) => serviceReport(state, service));
  const isWanted = stack === undefined ? undefined : concerning(state, stack, reports);
  const problems = listProblems(state, reports, isWanted).sort((a, b) => rankOf(a) - rankOf(b));
  const addresses = listAddressHealth(
    state,
    reports.map(({ service }) => service),
  );
  const hosts = presentHosts(state);
  const stopped = reports.flatMap(({ info }) => (info.stopped ? info.name : [])).sort();
  const differences = reports.flatMap(({ service, info }) =>
    info.trialEndsAt ? responseChangeFindings(state, service) : [],
  );
  const kept = reports.flatMap(({ info }) => (info.kept ? { service: info.name, parts: info.kept } : []));
  const sum = (key: 'running' | 'desired'): number => reports.reduce((all, { info }) => all + info[key], 0);
  // Computing an outcome reads all services, so do it only for those whose release may be bad.
  const fatal = problems.filter(({ kind }) => PROBLEM_KINDS[kind].weight === 'fails');
  const suspects = new Set(fatal.map(({ subject }) => subject.name));
  const hasBadRelease = reports
    .filter((one) => [one.info.name, ...domainNames(one)].some((name) => suspects.has(name)))
    .some((one) => releaseOutcomeOf(state, one).state === 'bad');
  return {
    isWell: problems.length === 0,
    ...(hasBadRelease && { hasBadRelease }),
    troubles: problems,
    risks: listRisks(state, stack),
    ...(addresses.length > 0 && { addresses }),
    hosts: { alive: hosts.filter((host) => hostState(state, host) === 'alive').length, all: hosts.length },
    tasks: { running: sum('running'), desired: sum('desired') },
    services: reports.length,
    trials: reports.flatMap(trialOf),
    ...(differences.length > 0 && { differences }),
    ...(kept.length > 0 && { kept }),
    ...(stopped.length > 0 && { stopped }),
  };
}

function domainNames({ service, info }: ServiceReport): string[] {
  const kept = (info.kept ?? []).flatMap(({ kind, name }) => (kind === 'domain' ? name.split('/', 1) : []));
  return [...routesOf(service.spec).map(({ name }) => name), ...kept];
}

/** A reboot comes first, since it explains the others. */
function rankOf({ kind, severity }: Problem): number {
  if (kind === 'host-rebooting') return 0;
  return severity === 'critical' ? 1 : 2;
}

function trialOf({ info: { name, update, trialEndsAt } }: ServiceReport): ReleaseTrialStatus[] {
  if (update !== null) return [{ service: name, endsAt: null }];
  return trialEndsAt ? [{ service: name, endsAt: trialEndsAt }] : [];
}

function concerning(state: State, stack: string, reports: ServiceReport[]): (problem: Problem) => boolean {
  const domains = new Set(reports.flatMap(domainNames));
  const places = reports.flatMap(({ service, tasks }) => [...tasks, ...unopenedPorts(state, service)]);
  const hosts = new Set(places.map(({ host }) => host));
  return ({ kind, subject: { type, name } }) => {
    switch (type) {
      case 'host':
        // A mesh that has yet to turn encryption on serves as it did, so no pipeline may fail for that.
        if (kind === 'unencrypted' && isMeshEncryptionPending(state)) return false;
        return kind === 'proxy-fault' ? domains.size > 0 : hosts.has(name);
      case 'domain':
        return domains.has(name);
      case 'backup':
        return backupPlans(state).some((plan) => plan.name === name && plan.stack === stack);
      case 'volume':
        return servicesUsingVolume(state, name).some((service) => service.stack === stack);
      case 'stack':
      case 'drill':
        return name === stack;
      default:
        return type === 'service';
    }
  };
}
