/** Finds access rules that cannot work, and changes that would open a private domain without saying so (rule E17). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import {
  accessOf,
  labelKeysOf,
  lockText,
  optionsFault,
  PUBLIC,
  readLock,
  writtenLabel,
} from '../../base/formats/access.ts';
import { ACCESS_LABEL, ONE_OFF_LABEL, OPTIONS_LABEL } from '../../base/formats/labels.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { nearest } from '../../base/text/nearest.ts';
import { accessRuleFault, findRule } from '../../network/domains/access/rules.ts';
import { consoleOf, givenOptions, routesOf } from '../../network/domains/routes.ts';
import { type Change, faultsOfEach, type Guard, type Step, untouchedBy } from './change.ts';

export const accessRules: Guard = (state, change) =>
  faultsOfEach(change, (step) => {
    const { spec } = step;
    if (writtenLabel(spec, ONE_OFF_LABEL) !== undefined) return null;
    const text = lockText(spec);
    if (text !== undefined) return [labelFault(state, spec), lockFault(state, spec, text)];
    // `shoal expose` drops a rule only if it is asked to.
    const isMeant = change.origin === 'label' || accessOf(spec) !== undefined;
    return [labelFault(state, spec), isMeant ? null : openingFault(state, change, step)];
  });

function labelFault(state: State, spec: ServiceSpec): string | null {
  const misspelt = labelKeysOf(spec).find(
    (key) => key !== ACCESS_LABEL && /^s[hoa]{2,3}l/i.test(key) && nearest(key, [ACCESS_LABEL]),
  );
  if (misspelt)
    return `the label ${misspelt} is misspelled and would leave it unprotected: use ${ACCESS_LABEL}`;
  const keys = routesOf(spec).map(routeKey);
  const stray = givenOptions(spec).find(({ route }) => route !== undefined && !keys.includes(route));
  const fault =
    optionsFault(writtenLabel(spec, OPTIONS_LABEL)) ??
    (stray && `${stray.route} is not one of its routes: write NAME[/PATH]`);
  if (fault) return `label ${OPTIONS_LABEL}: ${fault}`;
  const taken = routesOf(spec).find(({ name }) => name === consoleOf(state)?.domain);
  return taken ? `${taken.name} belongs to the console: choose another name` : null;
}

function lockFault(state: State, spec: ServiceSpec, text: string): string | null {
  const lock = readLock(text);
  if ('why' in lock) return `label ${ACCESS_LABEL}: ${lock.why}`;
  const rule = findRule(state, lock.rule);
  return typeof rule === 'string' ? rule : accessRuleFault(rule, spec);
}

const lockedRoutes = (specs: readonly ServiceSpec[]): string[] =>
  specs.filter((spec) => lockText(spec) !== undefined).flatMap((spec) => routesOf(spec).map(routeKey));

/** Finds a route that has a rule now, in this service or another, and would have none after the change. */
function openingFault(state: State, change: Change, { held, spec }: Step): string | null {
  const own = routesOf(spec).map(routeKey);
  const wasLocked = held !== undefined && lockText(held.spec) !== undefined;
  if (own.length === 0 && !wasLocked) return null;
  const before = lockedRoutes([...state.services.values()].map((one) => one.spec));
  const after = lockedRoutes([...untouchedBy(state, change), ...change.services].map((one) => one.spec));
  const route = own.find((key) => before.includes(key) && !after.includes(key));
  if (route === undefined && !wasLocked) return null;
  return `${route ?? 'it'} would lose its access rule: name one in the label ${ACCESS_LABEL}, or write \`${ACCESS_LABEL}: ${PUBLIC}\``;
}
