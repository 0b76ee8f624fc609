/** Turns reasons into sentences, for answers of the API, events and logs. */

import type { DependsOnCondition } from '../contract/services.ts';
import { WATCH_REQUESTS_HINT } from '../formats/check.ts';
import { SCHEDULE_LABEL } from '../formats/labels.ts';
import type { HostId } from '../identity.ts';
import { shortList } from '../text/few-of.ts';
import type { ReasonOf, TaskReason } from './reason.ts';

export interface ReasonContext {
  host(id: HostId): string;
  /** ` (7 tries)`, or empty */
  tries: string;
}

const MIB = 1024 * 1024;

/**
 * Shown when a job starts again although it ended well. Compose would not restart it; here, as in Swarm, a
 * service without a restart policy runs for ever.
 */
const JOB_HINT = ', since restart: is not set; for a job write restart: "no"';
/** `docker stack deploy` drops `x-shoal`, and with it a schedule. */
const SCHEDULE_HINT = `, and for a schedule the label ${SCHEDULE_LABEL}`;

const GOALS: Record<DependsOnCondition, string> = {
  service_started: 'to start',
  service_healthy: 'to become healthy',
  service_completed_successfully: 'to complete',
};

const last = ({ output }: { output?: string | undefined }): string => (output ? `: ${output}` : '');

const within = ({ afterMs = 0 }: ReasonOf<'never-healthy'>): string =>
  afterMs < 1_000 ? 'in time' : `within ${Math.round(afterMs / 1_000)} s`;

const portsText = (ports: readonly number[]): string =>
  ports.length === 0 ? 'any port' : `port${ports.length > 1 ? 's' : ''} ${shortList(ports.map(String), 3)}`;

function neverListened(ports: readonly number[], time: string): string {
  const declare =
    ports.length === 0
      ? 'if it no longer listens, write `expose: []`'
      : 'if it no longer listens there, remove the port from the file, and write `expose: []` if none is left';
  return `did not listen on ${portsText(ports)} ${time}, though the previous version could be reached (check the port, and that it listens on 0.0.0.0; for a slower start set \`healthcheck: {start_period: 5m}\`; ${declare})`;
}

const WORDS: { [K in TaskReason['kind']]: (reason: ReasonOf<K>, names: ReasonContext) => string } = {
  'image-failed': ({ text }, { tries }) => `image cannot be pulled${tries}: ${text}`,
  'start-failed': ({ text }, { tries }) => `start failed${tries}: ${text}`,
  'port-held': () => 'its host port is in use by another task on this host',
  exited: (it) => `exited with code ${it.code ?? 'unknown'}${last(it)}`,
  'out-of-memory': (it) =>
    `out of memory${it.limitBytes ? `: limit ${Math.round(it.limitBytes / MIB)} MiB` : ''}${last(it)}`,
  unhealthy: (it) => `became unhealthy${last(it)}`,
  'never-healthy': (it) => {
    if (it.ports) return neverListened(it.ports, within(it));
    if (it.output?.endsWith(WATCH_REQUESTS_HINT)) return it.output;
    if (it.isRefused) return `did not become healthy (correct the path of its check)${last(it)}`;
    return `did not become healthy ${within(it)} (raise start_period if it needs longer)${last(it)}`;
  },
  'container-removed': () => 'its container was removed',
  'container-lost': () => 'its container was gone when the agent checked',
  told: ({ text }) => text,

  'scaled-down': () => 'scaled down',
  stopped: () => 'its service was stopped',
  'run-over': () => 'its job run has ended',
  unsuitable: () => 'its host no longer suits the service',
  outdated: () => 'a newer version was deployed',
  replaced: ({ by }, { host }) => `replaced by the new version on ${host(by)}`,
  'gives-way': ({ to }, { host }) => `stopped before the new version starts on ${host(to)}`,
  'port-needed': () => 'the new version needs its host port',
  'data-needed': () => 'the new version needs its volumes',
  'put-back': () => 'the task went back to the previous version',
  yielded: ({ to }, { host }) => `stopped as a duplicate, since ${host(to)} runs it too`,
  'too-late': ({ to }, { host }) => `${host(to)} took the task first`,
  outbid: () => 'another host was a better fit',
  drained: ({ to, isShutdown }, { host }) => {
    const why = isShutdown ? 'its host was shutting down' : 'its host is drained';
    return to ? `${why}: ${host(to)} took over` : why;
  },
  moved: ({ to }, { host }) => `moved to ${host(to)} to balance the hosts`,
  'taken-over': () => 'another host took over while its host was unreachable',
  'no-room': ({ text }) => `other tasks now use the capacity of its host: ${text}`,
  refused: ({ text }) => `its host accepted it but could not start it: ${text}`,
  'bid-withdrawn': () => 'its host cannot start it now',
  'bid-outlived': () => 'its host has restarted since it offered to run the task',
  'left-to-others': () => 'its host gave up, so that other hosts can try',

  'starts-again': ({ pauseMs, isJob }) =>
    `starts again in ${(pauseMs / 1_000).toFixed(1)} s${isJob ? JOB_HINT + SCHEDULE_HINT : ''}`,
  'given-up': ({ restarts }) => `gave up after ${restarts} restart${restarts === 1 ? '' : 's'}`,
  'waits-for': ({ service, condition, isMissing }) =>
    `waiting for ${service}${isMissing ? ', which does not exist' : ` ${GOALS[condition]}`}`,
  follows: ({ service }) => `restarts when the update of ${service} is complete`,
  'other-writer': ({ text }) => text,
  resumed: () => 'starts again, since its host has restarted',
  'address-lost': () => 'stopped before its replacement with a new address was ready',
  'ended-unsaid': () => 'exited while the disk was full',
  'awaits-run': () => 'waiting for the previous run to finish',
  'awaits-end': () => 'waiting for the old task to stop',
  'not-healthy-yet': ({ ports }) =>
    ports ? `started, not listening on ${portsText(ports)} yet` : 'started, not healthy yet',
  adopted: () => 'adopted: its container was already running, but the agent had no record of it',
  offered: ({ to }, { host }) => `moving to ${host(to)} to balance the hosts`,
};

export const describeReason = <K extends TaskReason['kind']>(
  reason: ReasonOf<K>,
  names: ReasonContext,
): string =>
  (WORDS[reason.kind as K] as (reason: ReasonOf<K>, names: ReasonContext) => string)(reason, names);
