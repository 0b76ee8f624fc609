/** Says how long a problem must last before it is reported, and when it counts as over (rules U5, U6). */
import type { Problem } from '../../../base/contract/problems.ts';
import { PROBLEM_KINDS, problemSubjectId } from '../../../base/formats/problem-kinds.ts';
import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { hostBody, hostState, knownHosts } from '../../../membership/verdict/view.ts';
import { hasJobMode } from '../../../model/services/read.ts';
import { seesLiveMajority } from '../../../model/volumes/fenced.ts';
import { missingTasks } from '../../../views/problems/late.ts';
import { serviceReport } from '../../../views/queries/services.ts';
import type { Incident, IncidentProblem } from './journal.ts';

/** Time for the effects of a problem to show. The duty runs once a second, so this is two rounds. */
export const ALERT_GROUPING_MS = 1_500;
/** An incident is over after this time without its problems. */
export const RESOLVE_AFTER_MS = 20_000;
/**
 * A problem that returns within this time is flapping, and is over only once it has been gone for as long.
 */
export const FLAPPING_MS = 15 * 60_000;

const KILLED_AGENT_MS = 4_000;
/** An agent that has said goodbye is being restarted or upgraded. */
const STOPPED_AGENT_MS = 60_000;

export function alertDelayMs(state: State, problem: Problem): Millis {
  const host = problemSubjectId(problem);
  if (problem.kind === 'host-silent' && hostState(state, host) === 'agent-down')
    return hostBody(state, host)?.away ? STOPPED_AGENT_MS : KILLED_AGENT_MS;
  return PROBLEM_KINDS[problem.kind].delayS * 1_000;
}

/**
 * Each return of this problem is the failure of another version, so it is reported each time and never counts
 * as flapping.
 */
export const alertsOnEachReturn = ({ kind }: Problem): boolean => kind === 'rolled-back';

type About = Pick<IncidentProblem, 'key' | 'kind' | 'subject'>;

export const isOfAbsentHost = ({ key }: About): boolean => key.startsWith('host:');

/** True if the host or service of the problem was removed. */
export function isSubjectRemoved(state: State, member: About): boolean {
  const id = problemSubjectId(member);
  if (member.subject.type === 'service') return !state.services.has(id);
  return (
    member.subject.type === 'host' && (!knownHosts(state).includes(id) || hostState(state, id) === 'left')
  );
}

/**
 * True if only a majority of the hosts may resolve this problem. A minority may be cut off together with the
 * host, which the others then still cannot reach. They report its failure in the same incident, whatever that
 * incident began with.
 */
export const needsMajorityToResolve = (
  state: State,
  incident: Incident | undefined,
  member: About,
): boolean => isOfAbsentHost(member) && !incident?.isOfMinority && !isSubjectRemoved(state, member);

/**
 * True if a problem that is not listed any more may only be hidden: its host is away, or its service is
 * trying again.
 */
export function mayProblemBeHidden(state: State, incident: Incident, member: IncidentProblem): boolean {
  if (isSubjectRemoved(state, member)) return false;
  if (needsMajorityToResolve(state, incident, member) && !seesLiveMajority(state)) return true;
  const id = problemSubjectId(member);
  if (member.subject.type === 'host') return hostState(state, id) !== 'alive';
  const service = state.services.get(id);
  if (!service) return false;
  const report = serviceReport(state, service);
  if (member.key.startsWith('update:')) return report.info.update !== null;
  // The problem of a scheduled job lasts through its next run.
  if (service.schedule || !/^(tasks|room):/.test(member.key)) return false;
  return hasJobMode(service.spec)
    ? report.tasks.some((task) => !task.isFormer && task.state !== 'finished' && task.state !== 'stopped')
    : missingTasks(report).length > 0;
}
