/** Refuses commands that would end the isolation of a clone (rule Q3), and wrong settings for drills. */

import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { drillShape } from '../data/clone/drills.ts';
import { breachOf } from '../data/clone/isolation.ts';
import { specsAfter } from '../data/volumes/search.ts';
import type { Command } from '../input.ts';
import { findService, isFailure } from '../services/find.ts';
import { cloneOf } from '../services/options/clone.ts';
import { failure } from '../shared/errors.ts';
import { DRILL_LABEL } from '../shared/labels.ts';
import { STACK_LABEL } from '../shared/spec.ts';
import type { State } from '../state.ts';
import { sameValue } from '../wire/same.ts';
import { ShapeError } from '../wire/shape.ts';

function isolationFault(state: State, spec: ServiceSpec, stack: string | null): string | null {
  const held = [...state.services.values()].find(
    (one) => cloneOf(one.spec) !== undefined && (one.stack === stack || one.ownName === spec.Name),
  );
  const [clone, of] = [held?.stack ?? stack, cloneOf(held?.spec ?? spec)];
  if (of === undefined) return null;
  if (clone === null) return `service ${spec.Name} is in no stack, so it can be no clone`;
  if (cloneOf(spec) === undefined || stack !== clone)
    return `${clone} is a clone of ${of}, and this would end its isolation: change its services with \`shoal update\`, or run \`shoal rm --stack ${clone}\` first`;
  const breach = breachOf(spec, clone);
  return breach
    ? `${clone} is a clone of ${of} and stays isolated, but the new ${spec.Name} ${breach}`
    : null;
}

function drillFault({ calendar }: State, { Name, Labels }: ServiceSpec, stack: string | null): string | null {
  const label = Labels?.[DRILL_LABEL];
  if (label === undefined) return null;
  const about = `service ${Name}: label ${DRILL_LABEL}`;
  if (stack === null) return `${about} needs a stack`;
  try {
    const settings = drillShape(JSON.parse(label), '');
    const isWhole = sameValue(JSON.parse(JSON.stringify(settings)), JSON.parse(label));
    const fault = calendar.fault(settings.schedule ?? '@daily', settings.timezone ?? 'UTC');
    if (!isWhole) return `${about} has a key that is no setting of drills: remove it`;
    return fault && `${about}: ${fault}`;
  } catch (error) {
    return `${about}: ${error instanceof ShapeError ? error.message : 'expected a map in JSON'}`;
  }
}

export function refuseClones(state: State, command: Command): Failure | null {
  if (command.command === 'expose') {
    const service = findService(state, command.service);
    if (isFailure(service) || cloneOf(service.spec) === undefined) return null;
    return failure(
      'NOT_ALLOWED',
      `${service.name} is part of a clone, which stays isolated and gets no domain`,
    );
  }
  if (command.command !== 'deploy') return null;
  for (const spec of specsAfter(state, command)) {
    const stack = command.stack ?? spec.Labels?.[STACK_LABEL] ?? null;
    const fault =
      isolationFault(state, spec, stack) ?? (command.exact ? null : drillFault(state, spec, stack));
    if (fault) return failure('BAD_SPEC', fault);
  }
  return null;
}
