/** Reads `x-shoal` of a service: settings that only shoal knows. */

import { HTTP_CHECK_SYNTAX, readHttpCheck } from '../../../protocol/base/formats/check.ts';
import { RUN_POLICY_SYNTAX, readRunPolicy } from '../../../protocol/base/formats/job-runs.ts';
import {
  BUILT_IMAGE_ID_LABEL,
  DOMAIN_ACCESS_LABEL,
  ENGINE_SOCKET_LABEL,
  HTTP_CHECK_LABEL,
  MESH_DOCKER_SOCKET_LABEL,
  READ_ONLY_SOCKET_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { parseUploadName } from '../../../protocol/base/formats/upload-name.ts';
import { nearestName } from '../../../protocol/base/text/nearest.ts';
import { parseMillis } from '../../base/text/duration.ts';
import type { ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readFlag, readParsed, readText, type Scope, within } from '../read/values.ts';
import { note, problem } from '../report.ts';
import { readAutoUpdate } from './auto-update.ts';
import { readAutoscale } from './autoscale.ts';
import { addOption, honoured, type Key, reportIgnored } from './key.ts';

interface Setting {
  /** text for docs/reference/labels.md */
  about: string;
  read(value: Value, draft: ServiceDraft, scope: Scope): void;
}

/** Makes a setting that is `true` or `false`. */
const flag = (about: string, set: (draft: ServiceDraft, isOn: boolean) => void): Setting => ({
  about,
  read: (value, draft, scope) => set(draft, readFlag(value, scope) ?? false),
});

const SOCKET = 'engine-socket';

const setEngineSocket = (draft: ServiceDraft, isOn: boolean): void =>
  addOption(draft, `ContainerSpec.Labels.${ENGINE_SOCKET_LABEL}`, String(isOn));

/** A check may also be a map of `port` and `path`. Returns an empty text for any other form. */
function checkText(value: Value, scope: Scope): string {
  if (value.kind === 'scalar') return readText(value, scope) ?? '';
  if (value.kind !== 'map' || [...value.entries.keys()].some((key) => key !== 'port' && key !== 'path'))
    return '';
  const [port, path] = ['port', 'path'].map((key) => value.entries.get(key)?.value);
  return [port, path].map((part) => (part ? (readText(part, scope) ?? '') : '')).join('');
}

const someText = (text: string): string | undefined => text.trim().replace(/\s+/g, ' ') || undefined;

const wholeSeconds = (text: string): string | undefined => {
  const ms = parseMillis(text) ?? 0;
  return ms >= 1_000 ? String(Math.round(ms / 1_000)) : undefined;
};

const reader =
  (name: 'schedule' | 'timezone' | 'timeout', what: string, parse: (text: string) => string | undefined) =>
  (value: Value, draft: ServiceDraft, scope: Scope): void => {
    const text = readParsed(value, scope, what, parse);
    if (text !== undefined) draft[name] = { text, at: value.at };
  };

/**
 * `resolve/schedules.ts` checks these three against the other keys. An empty schedule is a mistake, since an
 * unset variable would otherwise turn the job into a service that runs all the time.
 */
const readSchedule = reader('schedule', 'a cron expression in quotes, such as "30 2 * * *"', someText);
const readTimezone = reader('timezone', 'a time zone, such as Europe/Berlin', someText);
const readTimeout = reader('timeout', 'a duration of 1s or more, such as 30m or 2h', wholeSeconds);

/** Run `npm run docs` after a change. */
export const SERVICE_SETTINGS: Readonly<Record<string, Setting>> = {
  [SOCKET]: flag(
    "`true`: a bind mount of `/var/run/docker.sock` connects to the Docker Engine of the task's host. " +
      'By default it connects to the Docker API of the whole mesh. `x-shoal: engine-socket` is short for this.',
    setEngineSocket,
  ),
  allow_other_writers: flag(
    '`true`: a task starts even if a previous task, a Compose project of the same name or a container of the same image ' +
      'is writing to its volume or bind mount. By default it waits for that container to exit.',
    (draft, isOn) => {
      draft.allowsOtherWriters = isOn;
    },
  ),
  autoscale: {
    about:
      'A map of `max` and `cpus`: the [replicas follow the load](../guides/placement.md#scale-with-the-load), from `replicas` up to `max`. ' +
      '`cpus` is the target for each replica. Default: 0.6, or 60 % of a CPU limit below one core.',
    read: readAutoscale,
  },
  check: {
    about:
      'A path such as `/healthz`, or with a port `8080/healthz`: the agent [checks it over HTTP](../guides/updates.md#write-a-health-check), so the image needs no tool.',
    read: (value, draft, scope) => {
      const check = readHttpCheck(checkText(value, scope));
      if (!check) return expected(value, scope, HTTP_CHECK_SYNTAX);
      addOption(draft, `ContainerSpec.Labels.${HTTP_CHECK_LABEL}`, `${check.port ?? ''}${check.path}`);
    },
  },
  unhealthy: {
    about:
      '`restart`: an [unhealthy](../guides/updates.md#write-a-health-check) container is replaced at once, even if it writes to a volume or no replica is healthy. ' +
      '`keep`: it is never stopped for its health check, even in an update.',
    read: (value, draft, scope) => {
      const parse = (text: string) => (text === 'restart' || text === 'keep' ? text : undefined);
      const setting = readParsed(value, scope, 'restart or keep', parse);
      if (setting !== undefined) draft.unhealthy = setting;
    },
  },
  built: {
    about:
      'The id of an image that a deploy built, and that the hosts have, or its name if a deployer sent it. `shoal stack config` writes it in place of `build`.',
    read: (value, draft, scope) => {
      const parse = (text: string) =>
        parseUploadName(text) ? text : /^sha256:[0-9a-f]{64}$/.exec(text)?.[0];
      const built = readParsed(value, scope, 'the id of an image, sha256:...', parse);
      if (built === undefined) return;
      draft.built = built;
      addOption(draft, `ContainerSpec.Labels.${BUILT_IMAGE_ID_LABEL}`, parseUploadName(built)?.id ?? built);
    },
  },
  watch_requests: flag(
    '`false`: [failed requests](../guides/updates.md#failed-requests) do not fail an update of this service, and shoal does not request its front page. Crashes still fail an update.',
    (draft, isOn) => {
      draft.watchesRequests = isOn;
    },
  ),
  metrics: flag(
    "`true`: the service's tasks may read `/metrics` of every agent. " +
      'Prometheus finds the agents by the SRV name `_metrics._tcp.hosts.shoal.internal`.',
    (draft, isOn) => {
      draft.readsMetrics = isOn;
    },
  ),
  runs: {
    about:
      'The service is a job, and this says [when it runs](../guides/jobs.md#run-migrations-before-an-update). ' +
      '`once`: until it has succeeded. `changed`: whenever its definition changes. `always`: in every deploy.',
    read: (value, draft, scope) => {
      const runs = readParsed(value, scope, RUN_POLICY_SYNTAX, readRunPolicy);
      if (runs !== undefined) draft.runs = runs;
    },
  },
  once: flag(
    'Prefer `runs`, which cannot be combined with this key. `true`: a finished job does not [run again](../guides/jobs.md#run-migrations-before-an-update) just because it has a bind mount. ' +
      '`false`: a job that others wait for does, even if it seems to seed or reset data.',
    (draft, isOn) => {
      draft.once = isOn;
    },
  ),
  rebalance: flag(
    '`false`: running tasks never move to even out the hosts. ' +
      '`true`: they may move even with one replica, or with `restart: "no"` or `on-failure`.',
    (draft, isOn) => {
      draft.rebalance = isOn;
    },
  ),
  same_host: flag('`true`: sets `same_host` on each named volume of the service.', (draft, isOn) => {
    draft.isOnSameHost = isOn;
  }),
  schedule: {
    about:
      'A cron expression, such as `"30 2 * * *"`: the service is a [job that runs at these times](../guides/jobs.md#run-a-job-on-a-schedule).',
    read: readSchedule,
  },
  timezone: {
    about: 'The time zone of `schedule`, such as `Europe/Berlin`. Default: UTC.',
    read: readTimezone,
  },
  timeout: {
    about: 'A duration, such as `1h`: a run of `schedule` that lasts longer is stopped. Default: `24h`.',
    read: readTimeout,
  },
  socket: {
    about:
      '`read-only`: `/var/run/docker.sock` in the containers [is read-only](../from-swarm.md#make-the-socket-read-only), ' +
      'and hides the values of all settings but labels. It is mounted there unless `volumes` mounts it.',
    read: (value, draft, scope) => {
      if (value.kind !== 'scalar' || readText(value, scope) !== 'read-only')
        return expected(value, scope, 'read-only');
      draft.readsSocket = true;
      for (const label of [READ_ONLY_SOCKET_LABEL, MESH_DOCKER_SOCKET_LABEL])
        addOption(draft, `ContainerSpec.Labels.${label}`, 'read-only');
    },
  },
  update: {
    about:
      '`true`, or a map of `every`, `min_age` and `with_volumes`: the service [follows its tag](../guides/images.md#update-images-automatically), ' +
      'together with all services of its stack that have the same image. `false` excludes it.',
    read: readAutoUpdate,
  },
};

const UNKNOWN = `no effect here: the settings of a service are ${Object.keys(SERVICE_SETTINGS).join(', ')}`;

/**
 * True for a likely typo of `schedule`. If that were ignored, the job would run at once, and again after each
 * exit.
 */
const isMeantAsSchedule = (name: string): boolean =>
  name === 'cron' || nearestName(name, ['schedule']) !== undefined;
const NO_SCHEDULE = 'unknown key; did you mean schedule?';
const NO_ACCESS = `the service would not be protected by an access rule here: put the label ${DOMAIN_ACCESS_LABEL} under deploy.labels`;
const NO_SITE = 'site applies to a whole stack: move it under the top-level x-shoal';
const NO_BACKUP =
  'backup cannot be set on a service: move it under x-shoal of a volume, or under the top-level x-shoal';

export const SERVICE_X_SHOAL: Key<ServiceDraft> = honoured((value, draft, scope) => {
  if (value.kind === 'scalar' && value.text === SOCKET) return setEngineSocket(draft, true);
  if (value.kind !== 'map' || value.entries.size === 0)
    return note(scope.report, 'unknown-setting', value.at, scope.key, UNKNOWN);
  for (const [name, entry] of value.entries) {
    const inner = within(scope, name);
    const setting = Object.hasOwn(SERVICE_SETTINGS, name) ? SERVICE_SETTINGS[name] : undefined;
    if (setting) setting.read(entry.value, draft, inner);
    else if (isMeantAsSchedule(name)) problem(scope.report, entry.keyAt, inner.key, NO_SCHEDULE);
    else if (name === 'backup') problem(scope.report, entry.keyAt, inner.key, NO_BACKUP);
    else if (name === 'site') problem(scope.report, entry.keyAt, inner.key, NO_SITE);
    else if (nearestName(name, ['access'])) problem(scope.report, entry.keyAt, inner.key, NO_ACCESS);
    else reportIgnored([name], entry.keyAt, inner, UNKNOWN);
  }
});
