/** Sorts the tasks into the boxes of their hosts. */
import type { HostInfo, TaskInfo } from '../../../../../protocol/base/contract/api.ts';
import type { MeshState, WithListKey } from '../../../../../protocol/base/contract/state.ts';
import { byName, hueOf } from '../../parts/index.ts';
import type { Loss } from './losses.ts';

export interface Tile {
  task: TaskInfo;
  stack: string | null;
  hue: string;
  /** the lost host from which the task has come */
  from?: string | undefined;
  /**
   * The tile only marks where a task of a lost host was. The task is now on this host, or nowhere if null.
   */
  wentTo?: string | null;
}

export interface Box {
  /** null: the box of the tasks that have no host */
  host: WithListKey<HostInfo> | null;
  tiles: Tile[];
  isLost: boolean;
}

/** A task of a lost host stays in that host's box until another host has started it. */
export function boxesOf({ hosts, services, tasks }: MeshState, losses: Loss[]): Box[] {
  const stacks = new Map(services.map(({ id, stack }) => [id, { stack, hue: hueOf(stack ?? '') }]));
  const tileOf = (task: TaskInfo): Tile => ({
    task,
    stack: null,
    hue: 'hue-0',
    ...stacks.get(task.serviceId),
  });
  const origins = new Map(
    losses
      .toSorted((a, b) => a.startAt - b.startAt)
      .flatMap((loss) => loss.had.map(({ name }) => [name, loss] as const)),
  );
  const shown = hosts
    .filter(({ state }) => state !== 'left')
    .sort((a, b) => (a.site ?? '').localeCompare(b.site ?? '') || byName(a, b));
  const tiles = new Map<string | null, Tile[]>([
    ...shown.map(({ id }): [string, Tile[]] => [id, []]),
    [null, []],
  ]);
  const places = new Map<string, string | null>();
  for (const task of tasks) {
    const origin = origins.get(task.name);
    const hostId = task.state === 'bidding' ? null : task.hostId;
    const from = hostId !== null && hostId !== origin?.hostId ? origin?.host : undefined;
    (tiles.get(hostId ?? origin?.hostId ?? null) ?? tiles.get(null))?.push({ ...tileOf(task), from });
    if (from) places.set(task.name, task.host);
  }
  for (const { hostId, had } of losses) {
    const left = tiles.get(hostId) ?? [];
    const gone = had.filter(
      ({ name, serviceId }) => stacks.has(serviceId) && !left.some(({ task }) => task.name === name),
    );
    left.push(...gone.map((task) => ({ ...tileOf(task), wentTo: places.get(task.name) ?? null })));
  }
  // Tasks that arrive stand last, so that the other tiles keep their places.
  const inOrder = (a: Tile, b: Tile) => Number(!!a.from) - Number(!!b.from) || byName(a.task, b.task);
  return [...shown, null]
    .map((host) => ({
      host,
      tiles: tiles.get(host?.id ?? null)!.sort(inOrder),
      isLost: host?.state === 'failed' || losses.some(({ hostId }) => hostId === host?.id),
    }))
    .filter((box) => box.host || box.tiles.length > 0);
}
