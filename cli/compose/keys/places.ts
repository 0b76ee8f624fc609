import { DEPLOY_KEYS, LIMIT_KEYS, PLACEMENT_KEYS, RESOURCE_KEYS } from './deploy.ts';
import { HEALTHCHECK_KEYS } from './healthcheck.ts';
import { SERVICE_KEYS } from './service.ts';

/** If several levels know a key, the first one counts. */
const LEVELS: [path: string, keys: object][] = [
  ['', SERVICE_KEYS],
  ['deploy.', DEPLOY_KEYS],
  ['deploy.placement.', PLACEMENT_KEYS],
  ['deploy.resources.', RESOURCE_KEYS],
  ['deploy.resources.limits.', LIMIT_KEYS],
  ['healthcheck.', HEALTHCHECK_KEYS],
];

/** The path of each key below a service, for messages about keys on a wrong level: `replicas` -> `deploy.replicas`. */
export const SERVICE_KEY_PATHS: ReadonlyMap<string, string> = new Map(
  LEVELS.toReversed().flatMap(([path, keys]) =>
    Object.keys(keys).map((name): [string, string] => [name, `${path}${name}`]),
  ),
);
