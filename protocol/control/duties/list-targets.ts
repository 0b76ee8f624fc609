/** Lists the targets of alerts for operators, without their addresses. */
import type { ListedTarget } from '../../base/contract/notify.ts';
import type { State } from '../../base/state.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { exposedTargets } from '../../model/objects/exposed.ts';
import { pausedUntil } from '../../model/objects/pauses.ts';
import { list } from '../../model/objects/store.ts';
import { target } from '../../model/objects/types/target.ts';
import { doesDuties } from './host.ts';
import { deliveryOf } from './types/delivery.ts';

export function listTargets(state: State): ListedTarget[] {
  const exposed = exposedTargets(state);
  return list(state, target)
    .map(({ name, value }) => {
      const { lastSentAt = null, error = null, waiting = 0 } = deliveryOf(state, name) ?? {};
      return {
        name,
        kind: value?.kind ?? null,
        everyMs: value?.everyMs ?? null,
        pausedUntil: value?.kind === 'watcher' ? null : pausedUntil(state, name),
        lastSentAt,
        error,
        waiting,
        exposedTo: exposed.find((one) => one.name === name)?.hosts ?? [],
      };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Returns a warning if alerts would reach nobody. */
export function targetWarnings(state: State): string[] {
  const targets = listTargets(state).filter(({ kind }) => kind !== 'watcher');
  if (targets.length === 0) return ['alerts are sent to nobody: add a target with `shoal notify add`'];
  const isSilent = targets.every((one) => one.pausedUntil !== null);
  return isSilent ? ['all alert targets are paused: resume them with `shoal notify resume`'] : [];
}

/** Returns notes on what could keep alerts from reaching a new target. */
export function notesOnTarget(state: State, name: string): string[] {
  const targets = listTargets(state);
  const isPaused = targets.some((one) => one.name === name && one.pausedUntil !== null);
  const isAlone = liveHosts(state).filter((host) => doesDuties(state, host)).length < 2;
  const isUnwatched = isAlone && !targets.some(({ kind }) => kind === 'watcher');
  return [
    ...(isPaused ? [`${name} is paused: resume it with \`shoal notify resume ${name}\``] : []),
    ...(isUnwatched
      ? [
          'only this host can send alerts, so you would get no alert if it failed: add a target with `--kind watcher` too',
        ]
      : []),
  ];
}
