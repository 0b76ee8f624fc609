/** Groups troubles into incidents: a cause, and the troubles that it has brought about (rule U5). */

import type { Trouble, TroubleKind } from '../../../base/contract/troubles.ts';
import { slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { claimsOfHost } from '../../../membership/verdict/endpoints.ts';
import { domainsOf } from '../../../network/domains/routes.ts';
import { failingPathOf } from '../../../views/trial/failing-path.ts';

type About = Pick<Trouble, 'key' | 'kind' | 'subject'>;

/** A host with one of these troubles takes its tasks along. */
const LOSSES: readonly TroubleKind[] = ['host-failed', 'host-silent', 'engine-down'];
/** These troubles mostly follow from another one. */
const EFFECTS: readonly TroubleKind[] = ['tasks-missing', 'waits-for-data', 'domain-fault', 'requests-fail'];
/** Troubles of one of these kinds that begin together have one cause, such as a power cut. */
const SHARED: readonly TroubleKind[] = [
  'host-failed',
  'host-silent',
  'no-link',
  'large-packets',
  'proxy-fault',
  'no-room',
  'taken-over',
  'set-aside',
];

export const isEffect = ({ kind }: About): boolean => EFFECTS.includes(kind);

/** Returns the id of the trouble's subject, which follows the topic in its key. */
export const subjectId = ({ key }: About): string => key.slice(key.indexOf(':') + 1);

/** The new tasks of a stopped update go on failing. The update's own trouble gets critical once nothing serves. */
export const isOfStoppedUpdate = (trouble: About, cause: About): boolean =>
  cause.kind === 'update-stopped' && trouble.key === `tasks:${subjectId(cause)}`;

function isOfFailingPath(state: State, { kind, subject }: About, cause: About): boolean {
  const service = state.services.get(subjectId(cause));
  return (
    kind === 'requests-fail' &&
    service !== undefined &&
    failingPathOf(state, service)?.domain === subject.name
  );
}

/** True if the trouble is about a service or domain that suffers from the cause. */
export function follows(state: State, trouble: About, cause: About): boolean {
  if (isOfStoppedUpdate(trouble, cause)) return true;
  if (!isEffect(trouble)) return false;
  if (cause.kind === 'path-fails') return isOfFailingPath(state, trouble, cause);
  const services = LOSSES.includes(cause.kind)
    ? claimsOfHost(state, subjectId(cause)).map(({ row }) => slotService(row.id))
    : cause.key.startsWith('tasks:')
      ? [subjectId(cause)]
      : [];
  if (trouble.subject.type === 'service') return services.includes(subjectId(trouble));
  const routes = domainsOf(state).find(({ name }) => name === trouble.subject.name)?.routes ?? [];
  return routes.some(({ service }) => services.includes(service.id));
}

export interface Group {
  causes: Trouble[];
  effects: Trouble[];
}

const rankOf = (trouble: Trouble): number =>
  LOSSES.includes(trouble.kind) ? 0 : !isEffect(trouble) ? 1 : trouble.subject.type === 'service' ? 2 : 3;

export function grouped(state: State, troubles: readonly Trouble[]): Group[] {
  const groups: Group[] = [];
  for (const trouble of troubles.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const caused = groups.find(({ causes }) => causes.some((cause) => follows(state, trouble, cause)));
    const shared = groups.find(({ causes }) =>
      causes.some(
        (cause) =>
          subjectId(cause) === subjectId(trouble) ||
          (cause.kind === trouble.kind && SHARED.includes(cause.kind)),
      ),
    );
    if (caused) caused.effects.push(trouble);
    else if (shared) shared.causes.push(trouble);
    else groups.push({ causes: [trouble], effects: [] });
  }
  return groups;
}
