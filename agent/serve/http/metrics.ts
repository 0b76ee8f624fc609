/**
 * Shows the mesh in the view of this host, and this process, in the text format of Prometheus. Values are
 * read at each scrape.
 */

import { Counter, collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import type { JobInfo } from '../../../protocol/base/contract/jobs.ts';
import type { AutoscaleInfo } from '../../../protocol/base/contract/services.ts';
import type { State } from '../../../protocol/base/state.ts';
import { hlcWall } from '../../../protocol/base/time.ts';
import { isFailedJobResult, lastEndedJobRun } from '../../../protocol/base/words/job-words.ts';
import { STRAINS } from '../../../protocol/base/words/strain.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';
import { listDomains } from '../../../protocol/views/queries/domains.ts';
import { listHosts } from '../../../protocol/views/queries/hosts.ts';
import { listJobs } from '../../../protocol/views/queries/jobs.ts';
import { msSinceUpdateProgress, serviceInfo } from '../../../protocol/views/queries/services.ts';
import type { Identity } from '../../base/keys/keys.ts';
import { VERSION } from '../../base/system/version.ts';
import type { DnsMetrics } from '../../drivers/dns/counters.ts';
import type { Dns } from '../../drivers/dns/server.ts';
import type { RequestCounter } from '../../features/domains/requests.ts';
import type { EventRing } from '../../loop/events.ts';
import type { AgentHost } from '../requests/host.ts';

/** The help texts are also those of docs/reference/metrics.md: run `npm run docs` after a change. */
export const metricsRegistry = new Registry();
/** Metrics of the process. Its counters only grow, so this registry is never reset. */
const processRegistry = new Registry();
const spent = process.cpuUsage();
collectDefaultMetrics({ register: processRegistry });
// The library starts counting at the first scrape, so add the CPU time used before.
for (const [name, micros] of [
  ['process_cpu_user_seconds_total', spent.user],
  ['process_cpu_system_seconds_total', spent.system],
  ['process_cpu_seconds_total', spent.user + spent.system],
] as const) {
  const counter = processRegistry.getSingleMetric(name);
  if (counter instanceof Counter) counter.inc(micros / 1e6);
}

const gauge = <L extends string>(name: string, help: string, ...labelNames: L[]): Gauge<L> =>
  new Gauge({ name: `shoal_${name}`, help, labelNames, registers: [metricsRegistry] });

const info = gauge(
  'info',
  "always 1; the labels show this agent's version, host and mesh",
  'version',
  'host',
  'mesh',
);
const ready = gauge('ready', '1 once the agent has learned, after its start, which tasks run where');
const readOnly = gauge('store_read_only', '1 while the agent cannot write its state, as on a full disk');
const engineUp = gauge('engine_up', '1 while the Docker Engine of this host answers');
const rows = gauge('rows', 'records of the replicated state on this host, by kind', 'kind');
const hosts = gauge(
  'hosts',
  'hosts of the mesh as this host sees them, by state: alive, unknown, suspect, stalled, agent-down, failed or left',
  'state',
);
const heard = gauge('host_heard_seconds', 'seconds since another host was last heard from', 'host');
const roundTrip = gauge(
  'host_round_trip_seconds',
  'seconds for a round trip between this host and another',
  'host',
);
const clock = gauge('host_clock_offset_seconds', "another host's clock minus this host's", 'host');
const cpu = gauge('host_cpu_ratio', 'CPU use of a host, 0 to 1', 'host');
const memory = gauge('host_memory_ratio', 'memory use of a host, 0 to 1', 'host');
const disk = gauge('host_disk_ratio', 'use of the fullest disk that the host needs, 0 to 1', 'host');
const condition = gauge(
  'host_condition',
  '1 for the condition that a host is in: well, strained or stalled',
  'host',
  'condition',
);
const strain = gauge(
  'host_strain',
  '1 while a host has this strain: memory, disk, slow or processor',
  'host',
  'strain',
);
const tasks = gauge('host_tasks', 'tasks running on a host', 'host');
const running = gauge(
  'service_tasks_running',
  'tasks of a service that are running, or are jobs that have finished',
  'service',
);
const desired = gauge('service_tasks_desired', 'tasks that a service should run', 'service');
const fewest = gauge('service_autoscale_min_replicas', 'the minimum of a service with autoscale', 'service');
const most = gauge('service_autoscale_max_replicas', 'the maximum of a service with autoscale', 'service');
const targetCpus = gauge(
  'service_autoscale_target_cpus',
  'the cores that each replica should use',
  'service',
);
const scaledAge = gauge(
  'service_autoscale_last_change_seconds',
  'time since the load last changed the number of replicas',
  'service',
);
const scaledCpus = gauge(
  'service_autoscale_last_change_cpus',
  'the cores that each replica used at that change',
  'service',
);
const restarts = new Counter({
  name: 'shoal_service_task_restarts_total',
  help: 'tasks of a service that failed on this host since its agent started, and were started again',
  labelNames: ['service'],
  registers: [metricsRegistry],
});
const updateWait = gauge(
  'service_update_waiting_seconds',
  'seconds since the rolling update last replaced a task; 0 without an update',
  'service',
);
const jobFailed = gauge(
  'job_last_run_failed',
  '1 if the last run of a scheduled job failed, timed out or was lost; absent before its first run',
  'service',
);
const jobEnded = gauge(
  'job_last_run_seconds',
  'seconds since the last run of a scheduled job finished',
  'service',
);
const jobNext = gauge('job_next_run_seconds', 'seconds until the next run of a scheduled job', 'service');
const certificateLeft = gauge(
  'certificate_valid_seconds',
  'seconds until the certificate of a domain expires',
  'name',
);
const ofDomain = (name: string, help: string): Counter<'name'> =>
  new Counter({
    name: `shoal_domain_${name}_total`,
    help,
    labelNames: ['name'],
    registers: [metricsRegistry],
  });
const requests = ofDomain('requests', "requests for a domain at this host's proxy since its agent started");
const failedRequests = ofDomain(
  'failed_requests',
  'requests for a domain that hung, or ended with a status of 500 or more',
);
const requestSeconds = ofDomain(
  'request_seconds',
  'total time to first byte of the requests for a domain, in seconds',
);
const questions = gauge(
  'dns_questions',
  'DNS queries since this agent started, by outcome: reply, forward or drop',
  'outcome',
);
const stale = gauge(
  'dns_stale_seconds',
  'longest time for which the DNS server answered without an update from the agent, since the last scrape',
);

export type MetricsParts = {
  identity: Pick<Identity, 'mesh'>;
  events: EventRing;
  dns: Pick<Dns, 'numbers'>;
  domains: { requests: Pick<RequestCounter, 'totals'> };
};

/** `type` is the content type of the format. */
export async function renderMetrics(host: AgentHost<MetricsParts>): Promise<{ type: string; text: string }> {
  // Hosts and services that are gone must disappear from the metrics.
  metricsRegistry.resetMetrics();
  const { member } = host;
  info.set({ version: VERSION, host: host.name, mesh: member?.identity.mesh ?? '' }, 1);
  ready.set(host.ping().ready ? 1 : 0);
  if (member) member.loop.read((state) => readState(state, restartsOf(member.events)));
  if (member) setDns(member.dns.numbers());
  for (const { domain: name, all, failed, ms } of member?.domains.requests.totals() ?? []) {
    requests.inc({ name }, all);
    failedRequests.inc({ name }, failed);
    requestSeconds.inc({ name }, ms / 1000);
  }
  const texts = await Promise.all([metricsRegistry.metrics(), processRegistry.metrics()]);
  return { type: metricsRegistry.contentType, text: texts.join('\n') };
}

function readState(state: State, restarted: ReadonlyMap<string, number>): void {
  readOnly.set(state.commands.readOnly ? 1 : 0);
  engineUp.set(state.local.engine ? 1 : 0);
  for (const [kind, held] of state.table.kinds) {
    let count = 0;
    for (const entries of held.values()) count += entries.size;
    rows.set({ kind }, count);
  }
  for (const one of listHosts(state)) setHost(one);
  for (const { name, certificate } of listDomains(state))
    if (certificate) certificateLeft.set({ name }, (Date.parse(certificate.until) - state.wall) / 1000);
  for (const job of listJobs(state)) setJob(job, state.wall);
  // Two services of one name are a conflict until an operator removes one. Show one of them.
  const services = new Map([...state.services.values()].map((service) => [service.name, service]));
  for (const service of services.values()) {
    const name = { service: service.name };
    const { running: now, desired: wanted } = serviceInfo(state, service);
    running.set(name, now);
    desired.set(name, wanted);
    restarts.inc(name, restarted.get(service.name) ?? 0);
    updateWait.set(name, msSinceUpdateProgress(state, service) / 1000);
    if (service.autoscale) setAutoscale(name, service.autoscale, state.wall);
  }
}

function setAutoscale(
  name: { service: string },
  { min, max, cpus, lastChange }: AutoscaleInfo,
  wall: number,
): void {
  fewest.set(name, min);
  most.set(name, max);
  targetCpus.set(name, cpus);
  if (!lastChange) return;
  scaledAge.set(name, (wall - Date.parse(lastChange.at)) / 1000);
  scaledCpus.set(name, lastChange.usedCpus);
}

function setJob(job: JobInfo, wall: number): void {
  const name = { service: job.name };
  const last = lastEndedJobRun(job);
  if (last) jobFailed.set(name, Number(isFailedJobResult(last.result)));
  if (last?.endedAt) jobEnded.set(name, (wall - Date.parse(last.endedAt)) / 1000);
  if (job.next) jobNext.set(name, (Date.parse(job.next) - wall) / 1000);
}

function setDns(numbers: DnsMetrics): void {
  stale.set(numbers.staleSeconds);
  for (const [outcome, count] of Object.entries(numbers.questions)) questions.set({ outcome }, count);
}

const setIf = (to: Gauge<'host'>, host: string, value: number | null | undefined): void => {
  if (value !== null && value !== undefined) to.set({ host }, value);
};

function setHost(one: HostInfo): void {
  const { name: host } = one;
  hosts.inc({ state: one.state });
  setIf(heard, host, one.heardMsAgo === null ? null : one.heardMsAgo / 1000);
  setIf(roundTrip, host, one.rttMs === null ? null : one.rttMs / 1000);
  setIf(clock, host, one.clockOffsetMs === null ? null : one.clockOffsetMs / 1000);
  setIf(cpu, host, one.load ? one.load.cpuMille / 1000 : null);
  setIf(memory, host, one.load ? one.load.memoryMille / 1000 : null);
  setIf(disk, host, one.load?.disk ? one.load.disk.usedMille / 1000 : null);
  tasks.set({ host }, one.tasks);
  if (!one.condition) return;
  condition.set({ host, condition: one.condition }, 1);
  for (const name of STRAINS) strain.set({ host, strain: name }, one.strain.includes(name) ? 1 : 0);
}

/** One count for each event ring: a host that leaves its mesh and joins one again gets a new ring. */
const counts = new WeakMap<EventRing, Map<string, number>>();

/** Counts tasks that failed on this host and were started again, by service, since this process started. */
function restartsOf(events: EventRing): ReadonlyMap<string, number> {
  const known = counts.get(events);
  if (known) return known;
  const count = new Map<string, number>();
  const add = ({ kind, service }: MeshEvent): void => {
    if (kind === 'task.failed' && service !== null) count.set(service, (count.get(service) ?? 0) + 1);
  };
  const start = Date.now() - process.uptime() * 1000;
  // The ring also contains events of earlier agents on this host.
  for (const event of events.since(0)) if (hlcWall(event.stamp) >= start) add(event);
  events.onAdded(add);
  counts.set(events, count);
  return count;
}
