/** Gives names one of eight hues, the same on every screen. */
import { computed } from '@preact/signals';
import { mesh } from '../connection/index.ts';

const services = computed(() => mesh.value?.services ?? []);
const stacks = computed(() => [...new Set(services.value.map(({ stack }) => stack ?? ''))].sort());

/**
 * Returns a class that sets `--hue`. Stacks get the hues in order, since hashes would often collide even
 * among three stacks.
 */
export function hueOf(name: string): string {
  const turn = stacks.value.indexOf(name);
  const hash = () => [...name].reduce((sum, character) => (sum * 31 + character.codePointAt(0)!) % 65_521, 0);
  return `hue-${(turn < 0 ? hash() : turn) % 8}`;
}
