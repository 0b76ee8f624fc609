/** Finds variables that a service would lose merely because the checkout or shell that deploys lacks them. */

import { ENV_FILE_MARK, type ServiceVariables } from '../../base/contract/partial-deploy.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { shellQuote } from '../../base/text/shell-word.ts';
import { describeSpecChanges } from '../../model/services/changes.ts';
import type { Service } from '../../model/services/read.ts';
import { setVariablesOf } from '../../model/services/set-variables.ts';
import { type ChangeGuard, unprefixedFaultsPerService } from './change.ts';

/** An entry is `NAME=value`, or `NAME` alone for a key without a value. */
const nameOf = (entry: string): string => entry.replace(/=.*/s, '');
const hasValue = (entry: string): boolean => entry.length > `${nameOf(entry)}=`.length;
const envOf = ({ TaskTemplate }: ServiceSpec): string[] => TaskTemplate.ContainerSpec.Env ?? [];

/**
 * Lists the entries whose value the new specification does not have. `next`: the entry of that name there.
 */
function changedEntries(held: Service, spec: ServiceSpec): { entry: string; next: string | undefined }[] {
  const after = new Map(envOf(spec).map((entry) => [nameOf(entry), entry]));
  return envOf(held.spec)
    .map((entry) => ({ entry, next: after.get(nameOf(entry)) }))
    .filter(({ entry, next }) => hasValue(entry) && next !== entry);
}

/** True if values between these texts could have given the entry. */
function fits(entry: string, [first = '', ...around]: readonly string[]): boolean {
  const last = around.pop() ?? '';
  let at = entry.startsWith(first) ? first.length : -1;
  for (const part of around) {
    const found = at < 0 ? -1 : entry.indexOf(part, at);
    at = found < 0 ? -1 : found + part.length;
  }
  return at >= 0 && entry.slice(at).endsWith(last);
}

const isEnvFile = (name: string): boolean => name.startsWith(ENV_FILE_MARK);

/**
 * A variable is missing if it was set for the running version, or if an entry becomes empty for it. For a
 * service without stored names, the values of its entries tell which variables were set.
 */
function missingOf(
  state: State,
  held: Service,
  spec: ServiceSpec,
  { unset, entries }: ServiceVariables,
): string[] {
  if (unset.length === 0 || describeSpecChanges(held.spec, spec).length === 0) return [];
  const stored = setVariablesOf(state, held)?.names;
  const changed = changedEntries(held, spec).filter(({ next = '' }) => !(stored && hasValue(next)));
  const fed = entries.filter(({ around }) => changed.some(({ entry }) => fits(entry, around)));
  const losesEntry = changed.some(({ next }) => next === undefined);
  const wasSet = (name: string): boolean => stored?.includes(name) ?? (isEnvFile(name) && losesEntry);
  return unset.filter((name) => wasSet(name) || fed.some((one) => one.unset.includes(name)));
}

function missingMessages(service: string, missing: readonly string[]): string[] {
  const names = missing.filter((name) => !isEnvFile(name));
  const [is, it] = names.length === 1 ? ['is', 'it'] : ['are', 'them'];
  const ofNames = `${service} would lose its value for ${names.join(', ')}, which ${is} not set here: set ${it} in the environment or in .env, or write \`${names[0]}=\` there to give a value up`;
  const ofFiles = missing
    .filter(isEnvFile)
    .map(
      (name) =>
        `${service} would lose the variables of ${name}, which is missing here: add that file, or leave it empty to give them up`,
    );
  return [...(names.length > 0 ? [ofNames] : []), ...ofFiles];
}

/**
 * Finds the lines that this copy of an env file lacks, and that the running version has from another copy. A
 * line that has left a copy since its last deploy, or a file that git tracks, is an edit.
 */
function missingLineMessages(
  state: State,
  held: Service,
  spec: ServiceSpec,
  { untrackedFiles = [] }: ServiceVariables,
): string[] {
  const lost = changedEntries(held, spec).flatMap(({ entry, next }) =>
    next === undefined ? nameOf(entry) : [],
  );
  const former = setVariablesOf(state, held)?.files ?? [];
  return untrackedFiles.flatMap(({ path, copy }) => {
    const copies = former.filter((one) => one.path === path);
    const names = lost.filter((name) => {
      const having = copies.filter((one) => one.names.includes(name));
      return having.length > 0 && having.every((one) => one.copy !== copy);
    });
    if (names.length === 0) return [];
    return `${spec.Name} would lose ${names.join(', ')}, which it has from another copy of ${path}: add what is missing to your copy, or write \`${names[0]}=\` there to give a value up`;
  });
}

/**
 * `docker stack deploy` and the command of 0.8 send only the filled file, so a value that goes is all that
 * shows.
 */
function emptiedMessage(held: Service, spec: ServiceSpec, isOfDocker: boolean): string | null {
  const names = changedEntries(held, spec)
    .filter(({ next }) => next !== undefined && !hasValue(next))
    .map(({ entry }) => nameOf(entry));
  if (names.length === 0) return null;
  const loss = `${spec.Name} would lose its value for ${names.join(', ')}, as it does if a variable is not set here`;
  const flags = names.flatMap((name) => ['--env-add', `${name}=`]);
  return isOfDocker
    ? `${loss}: set it, or first run \`docker service update ${[...flags, spec.Name].map(shellQuote).join(' ')}\``
    : loss;
}

export const missingVariablesGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, ({ held, spec }) => {
    const project = change.facts?.project;
    if (!held || !project) return null;
    const variables = project.variables?.[spec.Name];
    if (!variables) return emptiedMessage(held, spec, change.origin === 'docker');
    return [
      ...missingMessages(spec.Name, missingOf(state, held, spec, variables)),
      ...missingLineMessages(state, held, spec, variables),
    ];
  });
