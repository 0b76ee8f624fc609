/** Lets the tile of a task fly from its old box to its new one. Only tiles that move are measured. */
import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Box } from './layout.ts';

const FLIGHT_MS = 900;
/** Tiles that start together leave one after the other, all within this time. */
const SPREAD_MS = 300;

/** the keys of the boxes that show a task, by its name: two while one container replaces another */
type Places = Map<string, string[]>;

export const boxKey = ({ host }: Box): string => host?.id ?? 'none';

export function useTileAnimation(grid: RefObject<HTMLElement | null>, boxes: Box[]): void {
  const before = useRef<Places>(new Map());
  useLayoutEffect(() => {
    const places: Places = new Map();
    const moves: { name: string; from: string; to: string }[] = [];
    for (const box of boxes)
      for (const { task, wentTo } of box.tiles) {
        if (wentTo !== undefined) continue;
        const [to, old] = [boxKey(box), before.current.get(task.name)];
        places.set(task.name, [...(places.get(task.name) ?? []), to]);
        if (old?.[0] && box.host && !old.includes(to)) moves.push({ name: task.name, from: old[0], to });
      }
    before.current = places;
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return;
    const boxAt = (key: string) => grid.current?.querySelector(`[data-box="${CSS.escape(key)}"]`);
    const tileAt = (key: string, name: string) =>
      boxAt(key)?.querySelector(`[data-task="${CSS.escape(name)}"]`);
    // All tiles are measured before the first one moves, so that the browser lays the page out once.
    const flights = moves.flatMap(({ name, from, to }) => {
      const [start, tile] = [tileAt(from, name) ?? boxAt(from), tileAt(to, name)];
      return start && tile
        ? { tile, from: start.getBoundingClientRect(), to: tile.getBoundingClientRect() }
        : [];
    });
    for (const [index, { tile, from, to }] of flights.entries())
      fly(tile, from, to, (index * SPREAD_MS) / flights.length);
  }, [boxes]);
}

function fly(tile: Element, from: DOMRect, to: DOMRect, delay: number): void {
  const x = from.x + from.width / 2 - to.x - to.width / 2;
  const y = from.y + from.height / 2 - to.y - to.height / 2;
  const lift = Math.min(70, Math.hypot(x, y) / 6);
  const frames = Array.from({ length: 13 }, (_, step) => {
    const [left, height] = [1 - step / 12, Math.sin((Math.PI * step) / 12)];
    return {
      transform: `translate(${x * left}px, ${y * left - lift * height}px) scale(${1 + 0.12 * height})`,
      zIndex: 5,
    };
  });
  tile.animate(frames, {
    duration: FLIGHT_MS,
    delay,
    easing: 'cubic-bezier(0.5, 0, 0.2, 1)',
    fill: 'backwards',
  });
}
