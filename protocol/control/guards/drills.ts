/** Finds wrong settings for drills. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { DRILL_SETTINGS_LABEL } from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { ShapeError } from '../../base/wire/shape.ts';
import { drillSettingsShape } from '../../views/clone/drills.ts';
import type { ChangeGuard } from './change.ts';
import { unprefixedFaultsPerService } from './change.ts';

export const drillSettingsGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, ({ spec }) => drillFault(state, spec));

function drillFault({ calendar }: State, { Name, Labels }: ServiceSpec): string | null {
  const label = Labels?.[DRILL_SETTINGS_LABEL];
  if (label === undefined) return null;
  const about = `service ${Name}: label ${DRILL_SETTINGS_LABEL}`;
  if (Labels?.[STACK_LABEL] === undefined) return `${about} needs a stack`;
  try {
    const settings = drillSettingsShape(JSON.parse(label), '');
    const isWhole = sameValue(JSON.parse(JSON.stringify(settings)), JSON.parse(label));
    const fault = calendar.fault(settings.schedule ?? '@daily', settings.timezone ?? 'UTC');
    if (!isWhole) return `${about} has a key that is not a drill setting: remove it`;
    return fault && `${about}: ${fault}`;
  } catch (error) {
    return `${about}: ${error instanceof ShapeError ? error.message : 'expected a map in JSON'}`;
  }
}
