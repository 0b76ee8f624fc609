/** Keeps a restore from putting a release that was failing in the place of one that works (rule D36). */

import type { RepoRestoreItem } from '../../../protocol/base/contract/recover.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { STOPPED_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { State } from '../../../protocol/base/state.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { stackServices } from '../../../protocol/model/services/find.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { takesPlaceOf } from '../../../protocol/model/volumes/successors.ts';
import { isServiceWorking } from '../../../protocol/views/problems/service-down.ts';
import { ApiError } from '../../base/api-error.ts';
import { writesVolume } from '../mesh-backup/volumes.ts';
import type { SavedStack } from './definition.ts';
import { toIsoSecond } from './seconds.ts';
import type { StackBackup } from './steps.ts';

/** `items` are those of the restore's plan. */
export function refuseFailingRelease(
  state: State,
  { definition, manifest }: StackBackup,
  items: readonly RepoRestoreItem[],
): void {
  const { stack, stored, saved, failing = [] } = definition;
  const isWritten = (name: string): boolean =>
    items.some((item) => item.type === 'service' && item.name === name && item.result === 'restored');
  for (const { name, spec } of stored.services) {
    const working = failing.includes(name) && isWritten(name) && workingInPlaceOf(state, definition, spec);
    if (!working) continue;
    const replaced = working.name === name ? 'the current one' : working.name;
    const ways = [
      'choose another backup with --at',
      ...dataOnlyAdvice(working, saved, manifest.at),
      `or run \`${shoalCommand('stop', `stack:${stack}`)}\` first to restore that release anyway`,
    ];
    throw new ApiError(
      'BAD_REQUEST',
      `${name} was failing when this backup was made, and that release would replace ${replaced}, which has worked: ${ways.join(', ')}`,
    );
  }
}

/** Several volumes would go back one by one under running services, so they get no such advice. */
function dataOnlyAdvice({ spec }: Service, [volume, ...others]: string[], at: number): string[] {
  if (volume === undefined || others.length > 0 || !writesVolume(spec, volume)) return [];
  const command = shoalCommand('volume', 'restore', volume, '--at', toIsoSecond(at), '--overwrite');
  return [`restore only the data with \`${command}\``];
}

function workingInPlaceOf(
  state: State,
  { stack, stored }: SavedStack,
  spec: ServiceSpec,
): Service | undefined {
  const members = stackServices(state, stack);
  const same = members.filter(({ name }) => name === spec.Name);
  // The backup may have the predecessor too, which the rename had stopped.
  const started = stored.services.filter((one) => one.spec.Labels?.[STOPPED_LABEL] === undefined);
  const removed = members.filter(({ name }) => started.every((one) => one.name !== name));
  const replaced = [...same, ...removed.filter((one) => takesPlaceOf(spec, one.spec, stack))];
  return replaced.find((one) => isServiceWorking(state, one));
}
