/** One row for each screen, in the order of the navigation. Links and the navigation follow this table. */
import type { ComponentType } from 'preact';

/** The parts of `#/PATH/NAME/TAB?QUERY`; a missing part is empty. */
export interface ScreenProps {
  name: string;
  tab: string;
  query: URLSearchParams;
}

export interface ScreenRow {
  path: string;
  /** The navigation marks this entry, which leads to the first screen that names it. */
  menu: string;
  /** true: a link to the screen takes a name */
  isNamed?: true;
  load(): Promise<{ Screen: ComponentType<ScreenProps> }>;
}

export const SCREENS = {
  map: { path: '', menu: 'Map', load: () => import('../screens/map/index.tsx') },
  host: { path: 'hosts', menu: 'Hosts', isNamed: true, load: () => import('../screens/host/index.tsx') },
  stack: {
    path: 'stacks',
    menu: 'Stacks',
    isNamed: true,
    load: () => import('../screens/stack/index.tsx'),
  },
  service: {
    path: 'services',
    menu: 'Stacks',
    isNamed: true,
    load: () => import('../screens/service/index.tsx'),
  },
  shell: { path: 'shell', menu: 'Stacks', isNamed: true, load: () => import('../screens/shell/index.tsx') },
  alerts: { path: 'alerts', menu: 'Alerts', load: () => import('../screens/alerts/index.tsx') },
  timeline: { path: 'timeline', menu: 'Timeline', load: () => import('../screens/timeline/index.tsx') },
  logs: { path: 'logs', menu: 'Logs', load: () => import('../screens/logs/index.tsx') },
  volumes: { path: 'volumes', menu: 'Volumes', load: () => import('../screens/volumes/index.tsx') },
  domains: { path: 'domains', menu: 'Domains', load: () => import('../screens/names/index.tsx') },
  secrets: { path: 'secrets', menu: 'Secrets', load: () => import('../screens/names/index.tsx') },
  names: { path: 'names', menu: 'Domains', load: () => import('../screens/names/index.tsx') },
  users: { path: 'users', menu: 'Users', load: () => import('../screens/users/index.tsx') },
  invites: { path: 'invites', menu: 'Invites', load: () => import('../screens/invites/index.tsx') },
} satisfies Record<string, ScreenRow>;
