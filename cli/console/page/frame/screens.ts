/** The screens, by the first part of their address. All but the map are loaded when they are first shown. */
import type { ComponentType } from 'preact';
import { MapScreen } from '../screens/map/index.tsx';
import type { ScreenProps } from './links.ts';

export const SCREENS: Record<string, () => Promise<ComponentType<ScreenProps>>> = {
  '': async () => MapScreen,
  hosts: async () => (await import('../screens/host/index.tsx')).HostScreen,
  volumes: async () => (await import('../screens/volumes/index.tsx')).VolumesScreen,
  names: async () => (await import('../screens/names/index.tsx')).NamesScreen,
};
