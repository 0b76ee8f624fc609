/** Keeps a command from ending well while its services run, but are known not to work (rules C59, C60). */
import type { ServiceInfo } from '../contract/api.ts';
import type { Wanted } from '../contract/results.ts';
import { makesVersion, type Standing } from './standing.ts';

/** `standings` has the order of `wanted`. Faults count only once all services run, since one of them may be the fix. */
export function withReleaseFaults(
  standings: Standing[],
  wanted: readonly Wanted[],
  services: readonly ServiceInfo[],
): Standing[] {
  if (!standings.every(({ isDone }) => isDone)) return standings;
  const isRepeat = wanted.every(({ result }) => result.result === 'unchanged');
  return standings.map((standing, index) => {
    const { result, changed } = wanted[index]!.result;
    const isNew = result === 'created' || makesVersion(changed);
    // Scaling a bad release has still done what was asked.
    if (!isNew && result !== 'unchanged') return standing;
    const { releaseFault, keepsCrashing } = services.find(({ id }) => id === standing.id) ?? {};
    if (releaseFault)
      return { ...standing, isDone: false, isLost: true, hasFault: true, progress: releaseFault };
    // A program that crashed while it waited for another one soon counts as recovered, so the wait goes on.
    if (keepsCrashing && (isNew || isRepeat))
      return { ...standing, isDone: false, hasFault: true, progress: `it keeps crashing: ${keepsCrashing}` };
    return standing;
  });
}
