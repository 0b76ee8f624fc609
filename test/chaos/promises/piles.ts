// After calm one container runs for each slot, none is paused, no temporary volume is left, and no agent has
// grown.
import { type History, STACKS } from '../history.ts';

const MOST_MEGABYTES = 150;
/** Set-aside data stays until a person deletes it. */
const LASTING = new RegExp(
  `^((${STACKS.join('|')})_(db|uploads)(-aside-[\\d-]+)?|shoal-mirrors|shoal-proxy.*)$`,
);

export function nothingPilesUp({ look }: History): string[] {
  if (!look) return [];
  const { containers, volumes, agents } = look;
  const active = containers.filter(({ task }) => !task.startsWith('shoal-proxy'));
  return [
    ...[...Map.groupBy(active, ({ task }) => task)]
      .filter(([, all]) => all.length > 1)
      .map(([task, all]) => `${task} runs on ${all.map(({ host }) => host).join(' and ')}`),
    ...active
      .filter(({ task }) => !STACKS.some((stack) => task.startsWith(`${stack}_`)))
      .map(({ task, host }) => `${task} is left on ${host}`),
    ...active
      .filter(({ state }) => state === 'paused')
      .map(({ task, host }) => `${task} is paused on ${host}`),
    ...volumes
      .filter(({ name }) => !LASTING.test(name))
      .map(({ name, host }) => `${host} keeps the volume ${name}`),
    ...agents
      .filter(({ megabytes }) => megabytes > MOST_MEGABYTES)
      .map(({ host, megabytes }) => `the agent of ${host} takes ${megabytes} MB`),
  ];
}
