/** Checks what no single key of a service shows: contradictions, missing networks and volumes, long names. */
import { MAX_REPLICAS } from '../../../protocol/base/formats/spec.ts';
import type { ProjectDraft, ServiceDraft } from '../draft.ts';
import { note, problem, type Report } from '../report.ts';
import { builtImage } from './builds.ts';
import { noteExposedPort } from './exposed-port.ts';

const MAX_NAME = 63;

const checkCount = ({ deploy, scale }: ServiceDraft, key: string, report: Report): void => {
  const { mode, replicas = scale } = deploy ?? {};
  const written = `${key}.${deploy?.replicas ? 'deploy.replicas' : 'scale'}`;
  if (replicas && replicas.count > MAX_REPLICAS)
    problem(report, replicas.at, written, `expected at most ${MAX_REPLICAS}, found ${replicas.count}`);
  if (mode?.startsWith('global') && replicas)
    problem(
      report,
      replicas.at,
      `${key}.deploy.replicas`,
      `mode: ${mode} runs one task on each host; remove replicas`,
    );
};

const checkUses = (draft: ServiceDraft, key: string, project: ProjectDraft, report: Report): void => {
  for (const [network, { at }] of draft.networks ?? []) {
    if (network === 'default' || project.networks?.has(network)) continue;
    problem(
      report,
      at,
      `${key}.networks`,
      `no network '${network}': define it under the top-level networks key`,
    );
  }
  for (const { at, type, source } of draft.volumes ?? []) {
    if (type !== 'volume' || source === '' || project.volumes?.has(source)) continue;
    problem(report, at, `${key}.volumes`, `no volume '${source}': define it under the top-level volumes key`);
  }
};

/** A container has one mount at each path, and `volumes` wins. */
const noteHiddenTmpfs = ({ tmpfs = [], volumes = [] }: ServiceDraft, key: string, report: Report): void => {
  const taken = new Set(volumes.map(({ target }) => target));
  for (const { at, target } of tmpfs)
    if (taken.has(target))
      note(
        report,
        'no-effect',
        at,
        `${key}.tmpfs`,
        `no effect, since ${target} is also mounted under volumes`,
      );
};

/** Returns the image of the service; undefined, with a problem, if it has none. */
export const checkService = (
  stack: string,
  name: string,
  project: ProjectDraft,
  report: Report,
): string | undefined => {
  const key = `services.${name}`;
  const draft = project.services.get(name)!;
  const { at, build, pullPolicy } = draft;
  const full = `${stack}_${name}`;
  if (full.length > MAX_NAME)
    problem(report, at, key, `'${full}' is longer than ${MAX_NAME} characters; shorten it`);
  for (const twice of contradictions(draft))
    problem(report, at, `${key}.${twice}`, 'conflicts with the value under deploy; keep only one');
  if (pullPolicy === 'build' && !build)
    problem(
      report,
      at,
      `${key}.pull_policy`,
      'pull_policy: build needs a build section; add one, or use always, missing or never',
    );
  checkCount(draft, key, report);
  checkUses(draft, key, project, report);
  noteHiddenTmpfs(draft, key, report);
  noteExposedPort(draft, key, report);
  const image = draft.image ?? (build && builtImage(stack, name));
  if (image === undefined) problem(report, at, key, 'expected image, the image to run');
  return image;
};

const LIMITS = [
  { name: 'cpus', group: 'limits', amount: 'NanoCPUs', place: 'Resources.Limits.NanoCPUs' },
  { name: 'mem_limit', group: 'limits', amount: 'MemoryBytes', place: 'Resources.Limits.MemoryBytes' },
  { name: 'pids_limit', group: 'limits', amount: 'Pids', place: 'Resources.Limits.Pids' },
  {
    name: 'mem_reservation',
    group: 'reservations',
    amount: 'MemoryBytes',
    place: 'Resources.Reservations.MemoryBytes',
  },
] as const;

/**
 * Names the service's own keys, such as `mem_limit`, whose values contradict those below `deploy`. Docker
 * Compose refuses them too.
 */
const contradictions = ({ options, deploy, scale }: ServiceDraft): string[] => [
  ...(scale && deploy?.replicas && scale.count !== deploy.replicas.count ? ['scale'] : []),
  ...LIMITS.filter(({ group, amount, place }) => {
    const values = new Set([options?.get(place), deploy?.resources?.[group]?.[amount]]);
    values.delete(undefined);
    return values.size > 1;
  }).map(({ name }) => name),
];
