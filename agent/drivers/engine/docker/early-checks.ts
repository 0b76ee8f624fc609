/** Has Docker check a replacement container each second at first, so that an update does not wait for a whole interval (rule C89). */
import type { Healthcheck } from '../../../../protocol/base/contract/spec.ts';
import type { ContainerPlan } from '../../../../protocol/base/engine.ts';
import { GIVEN_PERIOD_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { Labels } from '../owner.ts';
import type { Connection } from './connection.ts';
import { PULLED_MS, showImage } from './image.ts';
import { apiMinorOf } from './too-old.ts';

const SECOND = 1e9;
const DOCKER_DEFAULTS = { interval: 30 * SECOND, startInterval: 5 * SECOND };
/** `StartInterval` came with API 1.44, in Docker 25. */
const SINCE_API = 44;

export async function withEarlyChecks(
  connection: Connection,
  plan: ContainerPlan,
  ms: number,
): Promise<ContainerPlan> {
  if (!plan.isReplacement) return plan;
  const own = plan.options.Healthcheck;
  const ofImage = (await showImage(connection, plan.image, ms, PULLED_MS))?.Config?.Healthcheck;
  const kind = own?.Test?.[0] ?? ofImage?.Test?.[0] ?? 'NONE';
  if (kind === 'NONE' || own?.StartInterval || ofImage?.StartInterval) return plan;
  const interval = own?.Interval || ofImage?.Interval || DOCKER_DEFAULTS.interval;
  const period = own?.StartPeriod || ofImage?.StartPeriod || 0;
  if (period === 0 && interval <= SECOND) return plan;
  const isSupported = (await apiMinorOf(connection, ms)) >= SINCE_API;
  if (!isSupported) return plan;
  // Without early checks, the first failure that counts may come this late.
  const StartPeriod = period === 0 ? interval : period + DOCKER_DEFAULTS.startInterval;
  return {
    ...plan,
    labels: { ...plan.labels, [GIVEN_PERIOD_LABEL]: String(period) },
    options: { ...plan.options, Healthcheck: { ...own, StartPeriod, StartInterval: SECOND } },
  };
}

/** Returns a container's check as its service and image have set it, since shoal's own deadlines depend on the start period. */
export function givenCheck(check: Healthcheck, labels: Labels | null): Healthcheck {
  const period = Number(labels?.[GIVEN_PERIOD_LABEL]);
  if (!Number.isInteger(period)) return check;
  const { StartPeriod, StartInterval, ...others } = check;
  return period > 0 ? { ...others, StartPeriod: period } : others;
}
