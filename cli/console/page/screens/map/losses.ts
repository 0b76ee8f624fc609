/**
 * Follows the loss of a host, from its last sign of life until all of its tasks run again. All times are
 * those of the browser's clock, so the clocks of the hosts do not matter.
 */
import type { AnswerFreshness, HostInfo, TaskInfo } from '../../../../../protocol/base/contract/api.ts';
import type { MeshState } from '../../../../../protocol/base/contract/state.ts';

/** After a longer pause between two lines of the stream, the page has not seen when something happened. */
const MAX_PAUSE_MS = 3000;
/**
 * In a large mesh the answering host does not observe every host. An older sign of life says nothing about
 * the time of a loss.
 */
const MAX_SIGN_AGE_MS = 5000;

export interface Loss {
  host: string;
  hostId: string;
  /** the host's last sign of life, or else the last moment at which it counted as alive */
  startAt: number;
  isFromSign: boolean;
  /** the tasks that ran or started on the host */
  had: TaskInfo[];
  /** those of `had` that do not run again yet, as the mesh lists them now */
  waiting: TaskInfo[];
  /** `isSeen`: the page was connected at that moment; else the tasks may have run earlier */
  end: { at: number; isSeen: boolean } | null;
}

interface Life {
  /** the last state in which the host counted as alive, and when that was */
  mesh: MeshState;
  at: number;
  heardAt: number;
}

export interface Watch {
  at: number;
  /** the host that answered */
  via: string;
  lives: Map<string, Life>;
  losses: Loss[];
}

export const NO_WATCH: Watch = { at: 0, via: '', lives: new Map(), losses: [] };

/** Returns the watch after one more line of the stream, which has arrived at the time `at`. */
export function updateWatch(before: Watch, mesh: MeshState, freshness: AnswerFreshness, at: number): Watch {
  const isSeen = at - before.at <= MAX_PAUSE_MS && before.via === freshness.host;
  const heard = new Map(freshness.hosts.map(({ id, heardMsAgo }) => [id, heardMsAgo]));
  const lives = new Map<string, Life>();
  const losses: Loss[] = [];
  for (const host of mesh.hosts) {
    const life = before.lives.get(host.id);
    const heardAt = Math.max(life?.heardAt ?? 0, at - (host.self ? 0 : (heard.get(host.id) ?? at)));
    if (host.state === 'alive') lives.set(host.id, { mesh, at, heardAt });
    if (host.state === 'alive' || host.state === 'left') continue;
    const loss =
      before.losses.find(({ hostId }) => hostId === host.id) ??
      (life && lossOf(host, mesh, { ...life, heardAt }));
    if (life && !loss) lives.set(host.id, { ...life, heardAt });
    if (!loss) continue;
    const waiting = waitingOf(loss, mesh);
    // A task that fails later is a problem of its own, and the page no longer says that everything is served.
    if (loss.end && waiting.length > 0) continue;
    losses.push({ ...loss, waiting, end: loss.end ?? (waiting.length === 0 ? { at, isSeen } : null) });
  }
  return { at, via: freshness.host, lives, losses };
}

const hasEnded = ({ state }: TaskInfo): boolean =>
  ['finished', 'failed', 'stopping', 'stopped'].includes(state);

/** A host is lost once it has failed, or once it is silent and the mesh has given up all of its tasks. */
function lossOf(host: HostInfo, mesh: MeshState, life: Life): Loss | undefined {
  const tasksIn = ({ tasks }: MeshState) =>
    tasks.filter((task) => task.hostId === host.id && !hasEnded(task));
  const had = [...new Map(tasksIn(life.mesh).map((task) => [task.name, task])).values()];
  const isGivenUp = had.length > 0 && tasksIn(mesh).every(({ state }) => state === 'lost');
  if (host.state !== 'failed' && !isGivenUp) return undefined;
  const isFromSign = life.at - life.heardAt <= MAX_SIGN_AGE_MS;
  return {
    host: host.name,
    hostId: host.id,
    startAt: isFromSign ? life.heardAt : life.at,
    isFromSign,
    had,
    waiting: had,
    end: null,
  };
}

function waitingOf({ had }: Loss, mesh: MeshState): TaskInfo[] {
  const alive = new Set(mesh.hosts.filter(({ state }) => state === 'alive').map(({ id }) => id));
  const serves = ({ state, hostId }: TaskInfo) =>
    state === 'finished' || (state === 'running' && alive.has(hostId ?? ''));
  const byService = Map.groupBy(mesh.tasks, ({ serviceId }) => serviceId);
  return had.flatMap((task) => {
    const service = mesh.services.find(({ id }) => id === task.serviceId);
    if (!service) return [];
    const siblings = byService.get(service.id) ?? [];
    const lost: TaskInfo = { ...task, state: 'lost', message: 'no other host runs this service' };
    // No host replaces the task of a global service. The service is served if it runs elsewhere.
    if (service.mode.startsWith('global')) return siblings.some(serves) ? [] : lost;
    const successors = siblings.filter(({ name }) => name === task.name);
    if (successors.length === 0) return siblings.filter(serves).length >= service.desired ? [] : lost;
    return successors.some(serves) ? [] : successors.at(-1)!;
  });
}

/** A task of a silent host counts as running in the mesh, but may have ended. */
export function isAllServed({ hosts, services, tasks, troubles }: MeshState): boolean {
  const alive = new Set(hosts.filter(({ state }) => state === 'alive').map(({ id }) => id));
  return (
    services.every(({ mode, running, desired }) => mode.endsWith('-job') || running >= desired) &&
    tasks.every(({ state, hostId }) => state !== 'running' || alive.has(hostId ?? '')) &&
    !troubles.some(({ severity, kind }) => severity === 'critical' && kind !== 'host-failed')
  );
}

export interface LossSummary {
  hosts: string[];
  startAt: number;
  tasks: number;
  waiting: TaskInfo[];
  /** "after 4.1 s"; null while a task waits */
  took: string | null;
}

/**
 * Summarises the latest losses as one if they overlap in time. Otherwise one loss would show as recovered
 * while another host's tasks still wait.
 */
export function summarizeLosses(losses: Loss[]): LossSummary | null {
  const endOf = ({ end }: Loss) => end?.at ?? Number.MAX_SAFE_INTEGER;
  const told: Loss[] = [];
  for (const loss of losses.toSorted((a, b) => endOf(b) - endOf(a)))
    if (told.length === 0 || told.some(({ startAt }) => endOf(loss) > startAt)) told.push(loss);
  const [last] = told;
  const [first] = told.toSorted((a, b) => a.startAt - b.startAt);
  if (!last || !first) return null;
  const seconds =
    last.end && `${last.end.isSeen ? '' : 'at most '}${((last.end.at - first.startAt) / 1000).toFixed(1)} s`;
  return {
    hosts: told.map(({ host }) => host).sort(),
    startAt: first.startAt,
    tasks: new Set(told.flatMap(({ had }) => had.map(({ name }) => name))).size,
    waiting: [...new Map(told.flatMap(({ waiting }) => waiting.map((task) => [task.name, task]))).values()],
    took: seconds && (first.isFromSign ? `after ${seconds}` : `${seconds} after the loss was noticed`),
  };
}
