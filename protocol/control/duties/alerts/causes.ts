/** Groups problems into incidents: a cause, and the problems that it has brought about (rule U5). */

import type { Problem, ProblemKind } from '../../../base/contract/problems.ts';
import { slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { claimsOfHost } from '../../../membership/verdict/endpoints.ts';
import { domainsOf } from '../../../network/domains/routes.ts';
import { failingPathOf } from '../../../views/trial/failing-path.ts';

type About = Pick<Problem, 'key' | 'kind' | 'subject'>;

/** A host with one of these problems takes its tasks along. */
const LOSSES: readonly ProblemKind[] = ['host-failed', 'host-silent', 'engine-down'];
/** These problems mostly follow from another one. */
const EFFECTS: readonly ProblemKind[] = ['tasks-missing', 'waits-for-data', 'domain-fault', 'requests-fail'];
/** Problems of one of these kinds that begin together have one cause, such as a power cut. */
const SHARED: readonly ProblemKind[] = [
  'host-failed',
  'host-silent',
  'no-link',
  'overlay-fault',
  'dispute',
  'large-packets',
  'proxy-fault',
  'no-room',
  'taken-over',
  'set-aside',
];

export const isEffect = ({ kind }: About): boolean => EFFECTS.includes(kind);

/** Returns the id of the problem's subject, which follows the topic in its key. */
export const subjectId = ({ key }: About): string => key.slice(key.indexOf(':') + 1);

/** The new tasks of a stopped update go on failing. The update's own problem gets critical once nothing serves. */
export const isOfStoppedUpdate = (problem: About, cause: About): boolean =>
  cause.kind === 'update-stopped' && problem.key === `tasks:${subjectId(cause)}`;

function isOfFailingPath(state: State, { kind, subject }: About, cause: About): boolean {
  const service = state.services.get(subjectId(cause));
  return (
    kind === 'requests-fail' &&
    service !== undefined &&
    failingPathOf(state, service)?.domain === subject.name
  );
}

/** True if the problem is about a service or domain that suffers from the cause. */
export function follows(state: State, problem: About, cause: About): boolean {
  if (isOfStoppedUpdate(problem, cause)) return true;
  if (!isEffect(problem)) return false;
  if (cause.kind === 'path-fails') return isOfFailingPath(state, problem, cause);
  const services = LOSSES.includes(cause.kind)
    ? claimsOfHost(state, subjectId(cause)).map(({ row }) => slotService(row.id))
    : cause.key.startsWith('tasks:')
      ? [subjectId(cause)]
      : [];
  if (problem.subject.type === 'service') return services.includes(subjectId(problem));
  const routes = domainsOf(state).find(({ name }) => name === problem.subject.name)?.routes ?? [];
  return routes.some(({ service }) => services.includes(service.id));
}

export interface Group {
  causes: Problem[];
  effects: Problem[];
}

const rankOf = (problem: Problem): number =>
  LOSSES.includes(problem.kind) ? 0 : !isEffect(problem) ? 1 : problem.subject.type === 'service' ? 2 : 3;

export function grouped(state: State, problems: readonly Problem[]): Group[] {
  const groups: Group[] = [];
  for (const problem of problems.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const caused = groups.find(({ causes }) => causes.some((cause) => follows(state, problem, cause)));
    const shared = groups.find(({ causes }) =>
      causes.some(
        (cause) =>
          subjectId(cause) === subjectId(problem) ||
          (cause.kind === problem.kind && SHARED.includes(cause.kind)),
      ),
    );
    if (caused) caused.effects.push(problem);
    else if (shared) shared.causes.push(problem);
    else groups.push({ causes: [problem], effects: [] });
  }
  return groups;
}
