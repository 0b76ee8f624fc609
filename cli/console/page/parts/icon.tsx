/**
 * Icons on a grid of 16 by 16. Each tone has a shape of its own, so that no state is told by colour alone.
 */

const RING = 'M8 1.75a6.25 6.25 0 1 0 0 12.5a6.25 6.25 0 0 0 0-12.5';

const PATHS = {
  ok: `${RING}M5.4 8.2l1.8 1.8l3.4-3.8`,
  busy: 'M8 1.75a6.25 6.25 0 1 1-6.25 6.25',
  warn: 'M8 2L1.5 13.5h13zM8 6.6v3M8 11.6v.01',
  bad: `${RING}M5.9 5.9l4.2 4.2M10.1 5.9l-4.2 4.2`,
  idle: `${RING}M5.5 8h5`,
  check: 'M3.5 8.5l3 3l6-7',
  close: 'M4 4l8 8M12 4l-8 8',
  copy: 'M5.5 5.5h8v8h-8zM10.5 3v-.5h-8v8H3',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9M10.4 10.4l3.1 3.1',
  host: 'M2.5 3h11v4h-11zM2.5 9h11v4h-11zM5 5v.01M5 11v.01',
  plug: 'M6 1.75V5M10 1.75V5M4 5h8v2.5a4 4 0 0 1-8 0zM8 11.5v2.75',
  power: 'M8 2v5.5M4.7 4.2a5.25 5.25 0 1 0 6.6 0',
  fork: 'M8 14V9L3 3.5M8 9l5-5.5M3 6.5v-3h3M13 6.5v-3h-3',
} as const;

export type IconName = keyof typeof PATHS;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class={`icon icon-${name}`} viewBox="0 0 16 16" aria-hidden="true">
    <path d={PATHS[name]} />
  </svg>
);
