/** Chooses the version of a service that the backup of its stack saves (rule G13). */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import { formerInSlot, keepsData } from '../../auction/slots/rollout-rows.ts';
import type { SlotView } from '../../auction/slots/slots.ts';
import { viewsOf } from '../../auction/updates/watch.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { SOURCES_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { type Version, versionsOf, withMade } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';
import { withSettings } from '../../model/services/release-settings.ts';
import { withLabels } from '../../model/services/write.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { updateInfo } from '../queries/update.ts';

/** Returns the service with the containers from before its stopped update. Null: the wanted version is to be saved. */
export function specBeforeStop(state: State, service: Service): ServiceSpec | null {
  if (service.back || runsToEnd(state, service)) return null;
  const views = viewsOf(state, service);
  // A release that still waits is not in the specification, so its state does not matter.
  if (updateInfo(state, { ...service, next: undefined }, views).update !== 'paused') return null;
  const version = versionThatServed(state, service, views);
  if (!version) return null;
  const { spec } = service;
  // The backup has the volumes of the wanted version.
  const mounts = spec.TaskTemplate.ContainerSpec.Mounts ?? [];
  if (!sameValue(version.task.ContainerSpec.Mounts ?? [], mounts)) return null;
  // With the checksum of the rejected sources, a deploy of them would keep the old image.
  const sources = withSettings(spec, version.settings ?? {}).Labels?.[SOURCES_LABEL];
  return withLabels(withMade(spec, version), { [SOURCES_LABEL]: sources });
}

function versionThatServed(state: State, service: Service, views: readonly SlotView[]): Version | undefined {
  const former = versionsOf(state, service.id).slice(0, -1);
  const runsIn = ({ generations }: Version, { slot, older }: SlotView): boolean =>
    generations.includes(formerInSlot(state, service, slot) ?? '') ||
    older.some(({ row }) => generations.includes(row.group));
  // A new version that still has a volume may have converted its files (rule C53).
  if (keepsData(state, service)) return former.findLast((one) => views.every((view) => runsIn(one, view)));
  // Claims reach back to the last complete update (rule C21), also once their tasks are lost.
  const claims = views.flatMap(({ slot }) => entriesOf(state.table, 'claim', slot));
  const recent = former.filter(({ generations }) =>
    claims.some(({ row }) => generations.includes(row.group)),
  );
  const good = recent.filter(({ wasFailing }) => !wasFailing);
  const choices = good.length > 0 ? good : recent;
  return choices.find((one) => views.some((view) => runsIn(one, view))) ?? choices[0];
}
