/** The screens, by the first part of their address. All but the map are loaded when they are first shown. */
import type { ComponentType } from 'preact';
import { MapScreen } from '../screens/map/index.tsx';
import type { ScreenProps } from './links.ts';

export const SCREENS: Record<string, () => Promise<ComponentType<ScreenProps>>> = {
  '': async () => MapScreen,
  hosts: async () => (await import('../screens/host/index.tsx')).HostScreen,
  stacks: async () => (await import('../screens/stack/index.tsx')).StackScreen,
  services: async () => (await import('../screens/service/index.tsx')).ServiceScreen,
  volumes: async () => (await import('../screens/volumes/index.tsx')).VolumesScreen,
  names: async () => (await import('../screens/names/index.tsx')).NamesScreen,
  alerts: async () => (await import('../screens/alerts/index.tsx')).AlertsScreen,
  invites: async () => (await import('../screens/invites/index.tsx')).InvitesScreen,
  logs: async () => (await import('../screens/logs/index.tsx')).LogsScreen,
  shell: async () => (await import('../screens/shell/index.tsx')).ShellScreen,
  timeline: async () => (await import('../screens/timeline/index.tsx')).TimelineScreen,
};
