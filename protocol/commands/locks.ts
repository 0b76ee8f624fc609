/** Gives services their access rule, and refuses what would open one in silence (rule E17). */
import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { bypassOf } from '../domains/access/guards.ts';
import { accessRuleFault, findRule } from '../domains/access/rules.ts';
import { consoleOf, givenOptions, routesOf, writtenLabels } from '../domains/routes.ts';
import { maintainerOf } from '../objects/readers.ts';
import { hasOpenLabels } from '../services/private.ts';
import { beginCommand, withLabels, writeLabels } from '../services/write.ts';
import { lockText, optionsFault, PUBLIC, readLock, unlessPublic, writtenLabel } from '../shared/access.ts';
import { failure } from '../shared/errors.ts';
import { ACCESS_LABEL, DOMAINS_LABEL, LOCK_LABEL, ONE_OFF_LABEL, OPTIONS_LABEL } from '../shared/labels.ts';
import { nearest } from '../shared/nearest.ts';
import { routeKey } from '../shared/route.ts';
import type { State } from '../state.ts';

const accessOf = (spec: ServiceSpec | undefined): string | undefined =>
  spec && writtenLabel(spec, ACCESS_LABEL);
const keysOf = ({ Labels, TaskTemplate }: ServiceSpec): string[] =>
  Object.keys({ ...Labels, ...TaskTemplate.ContainerSpec.Labels });

/**
 * Sets the rule in force: that of the file, or else that of `shoal expose`. The rule and its routes leave the labels of the
 * containers, since hosts that are too old read those, and a rollback would change them.
 */
export function withLock(
  held: ServiceSpec | undefined,
  given: ServiceSpec,
  isRollback: boolean,
): ServiceSpec {
  const written = accessOf(isRollback ? held : given);
  const kept = accessOf(held) === undefined ? held?.Labels?.[LOCK_LABEL] : undefined;
  const lock = unlessPublic(written ?? (isRollback ? undefined : given.Labels?.[LOCK_LABEL]) ?? kept);
  if (lock === undefined && !keysOf(given).some((key) => key === ACCESS_LABEL || key === LOCK_LABEL))
    return given;
  const routes =
    lock === undefined ? {} : { [DOMAINS_LABEL]: [...new Set(writtenLabels(given))].join(', ') || undefined };
  const moved = { ...routes, [ACCESS_LABEL]: written, [LOCK_LABEL]: lock };
  const { ContainerSpec } = given.TaskTemplate;
  const Labels = Object.fromEntries(
    Object.entries(ContainerSpec.Labels ?? {}).filter(([key]) => !Object.hasOwn(moved, key)),
  );
  const TaskTemplate = {
    ...given.TaskTemplate,
    ContainerSpec: { ...ContainerSpec, ...(ContainerSpec.Labels && { Labels }) },
  };
  return withLabels({ ...given, TaskTemplate }, moved);
}

/** Gives a specification the rule of another, if that has one. */
export const withLockOf = (
  { Labels = {} }: Pick<ServiceSpec, 'Labels'> = {},
  spec: ServiceSpec,
): ServiceSpec =>
  LOCK_LABEL in Labels
    ? withLabels(spec, { [LOCK_LABEL]: Labels[LOCK_LABEL], [ACCESS_LABEL]: Labels[ACCESS_LABEL] })
    : spec;

function labelFault(state: State, spec: ServiceSpec): string | null {
  const misspelt = keysOf(spec).find(
    (key) => key !== ACCESS_LABEL && /^s[hoa]{2,3}l/i.test(key) && nearest(key, [ACCESS_LABEL]),
  );
  if (misspelt) return `the label ${misspelt} would leave it open: write ${ACCESS_LABEL}`;
  const keys = routesOf(spec).map(routeKey);
  const stray = givenOptions(spec).find(({ route }) => route !== undefined && !keys.includes(route));
  const fault =
    optionsFault(writtenLabel(spec, OPTIONS_LABEL)) ??
    (stray && `${stray.route} is none of its routes: write NAME[/PATH]`);
  if (fault) return `label ${OPTIONS_LABEL}: ${fault}`;
  const taken = routesOf(spec).find(({ name }) => name === consoleOf(state)?.domain);
  return taken ? `${taken.name} belongs to the console: choose another name` : null;
}

function lockFault(state: State, spec: ServiceSpec, text: string): string | null {
  const lock = readLock(text);
  if ('why' in lock) return `label ${ACCESS_LABEL}: ${lock.why}`;
  const rule = findRule(state, lock.rule);
  return typeof rule === 'string' ? rule : (accessRuleFault(rule, spec) ?? bypassOf(spec));
}

/** Finds a route that has a rule now, in this service or another, and would have none. */
function openingFault(state: State, spec: ServiceSpec): string | null {
  const locked = [...state.services.values()].filter((one) => lockText(one.spec) !== undefined);
  const keys = locked.flatMap((one) => routesOf(one.spec).map(routeKey));
  const route = routesOf(spec)
    .map(routeKey)
    .find((key) => keys.includes(key));
  if (route === undefined && !locked.some(({ name }) => name === spec.Name)) return null;
  return `${route ?? 'it'} would lose its access rule: name one in the label ${ACCESS_LABEL}, or write \`${ACCESS_LABEL}: ${PUBLIC}\``;
}

/** `isOpening`: the command itself asks for no rule. */
export function refuseLocks(state: State, specs: readonly ServiceSpec[], isOpening = false): Failure | null {
  for (const spec of specs.filter((one) => writtenLabel(one, ONE_OFF_LABEL) === undefined)) {
    const text = lockText(spec);
    const isMeant = isOpening || accessOf(spec) !== undefined;
    const fault =
      labelFault(state, spec) ??
      (text !== undefined ? lockFault(state, spec, text) : isMeant ? null : openingFault(state, spec));
    if (fault !== null) return failure('BAD_SPEC', `service ${spec.Name}: ${fault}`);
  }
  return null;
}

export function lockNotes(spec: ServiceSpec): string[] {
  const label = keysOf(spec).find((key) =>
    /^traefik\..*\.(basicauth|forwardauth|ip(allow|white)list)\./i.test(key),
  );
  return label && lockText(spec) === undefined && routesOf(spec).length > 0
    ? [
        `the domains of ${spec.Name} are open to everybody, since shoal's proxy does not apply ${label}: see \`shoal access\``,
      ]
    : [];
}

/** Hides the routes that the other side of a partition, or a host that is too old, has written for a service with a rule. Called once a second. */
export function hideLockedRoutes(state: State): void {
  const open = [...state.services.values()].filter(
    ({ id, spec }) => lockText(spec) !== undefined && hasOpenLabels(state.table, id),
  );
  if (open.length === 0 || state.commands.readOnly !== null) return;
  if (maintainerOf(state) !== state.self) return;
  beginCommand(state);
  for (const { id, spec } of open) writeLabels(state, id, withLabels(spec, { [LOCK_LABEL]: lockText(spec) }));
}
