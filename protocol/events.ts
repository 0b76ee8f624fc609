/**
 * The events of the mesh: the closed list of kinds, each with its sentence. No decision reads an event, and events
 * are not sent to other hosts: each host keeps its own (agent/events.ts), and a reader gathers them from all live
 * hosts.
 */
import type { HostId } from './identity.ts';
import { hostName } from './membership/view.ts';
import { emit, type State } from './state.ts';
import { type Hlc, hlcTick } from './time.ts';

/** Names that a sentence may use, as they were when it happened. */
interface Subject {
  host: string | null;
  task: string | null;
  service: string | null;
  /** the host before this one */
  from: string | null;
  /** field groups, an exit code or an image */
  detail: string | null;
}

const overwritten = (what: string, { from, host }: Subject): string =>
  `an edit of ${what} on ${from} was overwritten by a later one on ${host}`;

const WORDS = {
  'host.joined': (it) => `${it.host} joined the mesh`,
  'host.suspect': (it) => `${it.host} may be down. DNS leaves it out while other tasks serve.`,
  'host.stalled': (it) =>
    `the agent of ${it.host} hangs or cannot write to its disk. Tasks there stay where they are while they answer.`,
  'host.agent-down': (it) =>
    `the agent of ${it.host} is down. Tasks there stay where they are while they answer.`,
  'host.failed': (it) => `${it.host} failed`,
  'host.back': (it) => `${it.host} is back`,
  'host.left': (it) => `${it.host} left the mesh`,
  'host.removed': (it) => `${it.host} was removed from the mesh`,
  'host.drained': (it) => `${it.host} is drained: its tasks move away`,
  'host.paused': (it) => `${it.host} is paused: it keeps its tasks and takes no others`,
  'host.labelled': (it) => `the labels of ${it.host} were changed`,
  'host.activated': (it) => `${it.host} takes tasks again`,
  'host.overwritten': (it) => `an edit of host ${it.host} (${it.detail}) on ${it.from} was overwritten`,
  'mesh.overwritten': (it) => overwritten(`the swarm's settings (${it.detail})`, it),
  'engine.gone': (it) => `the container engine of ${it.host} does not answer`,
  'engine.back': (it) => `the container engine of ${it.host} answers again`,
  'service.deployed': (it) => `service ${it.service} was deployed`,
  'service.updated': (it) => `service ${it.service} was changed (${it.detail})`,
  'service.rolled-back': (it) => `service ${it.service} goes back to the version before`,
  'service.removed': (it) => `service ${it.service} was removed`,
  'service.conflict': (it) =>
    `service ${it.service} has the name of an older service. Both run until one is removed.`,
  'service.overwritten': (it) => overwritten(`service ${it.service} (${it.detail})`, it),
  'task.claimed': (it) => `${it.task} goes to ${it.host}`,
  'task.moved': (it) => `${it.task} moves from ${it.from} to ${it.host}`,
  'task.started': (it) => `${it.task} started on ${it.host}`,
  'task.healthy': (it) => `${it.task} serves on ${it.host}`,
  'task.failed': (it) => `${it.task} failed on ${it.host}`,
  'task.quarantined': (it) => `${it.host} leaves ${it.task} to other hosts`,
  'task.released': (it) => `${it.task} ends on ${it.host}`,
  'task.finished': (it) => `${it.task} finished on ${it.host} with code ${it.detail}`,
  'image.failed': (it) => `${it.host} cannot pull image ${it.detail}`,
  'rollout.started': (it) => `the update of ${it.service} begins`,
  'rollout.paused': (it) => `the update of ${it.service} stops`,
  'rollout.done': (it) => `the update of ${it.service} is complete`,
  'config.created': (it) => `config ${it.detail} was created`,
  'config.updated': (it) => `config ${it.detail} was changed`,
  'config.removed': (it) => `config ${it.detail} was removed`,
  'config.overwritten': (it) => overwritten(`config ${it.detail}`, it),
  'secret.created': (it) => `secret ${it.detail} was created`,
  'secret.updated': (it) => `secret ${it.detail} was changed`,
  'secret.removed': (it) => `secret ${it.detail} was removed`,
  'secret.overwritten': (it) => overwritten(`secret ${it.detail}`, it),
  'network.created': (it) => `network ${it.detail} was created`,
  'network.removed': (it) => `network ${it.detail} was removed`,
  'network.conflict': (it) =>
    `network ${it.detail} keeps its settings from ${it.host}, and those from ${it.from} do not count`,
} satisfies Record<string, (it: Subject) => string>;

export type EventKind = keyof typeof WORDS;

/** One event as it is stored and sent. Fields without a value are null, so the keys are always the same. */
export interface MeshEvent extends Subject {
  /** the same on every host for events read from the same rows; otherwise unique */
  id: string;
  /** joins reports of several hosts about one thing within seconds; null: only one host reports it */
  topic: string | null;
  /** orders the events of all hosts: never before an operator's change that its host had seen */
  stamp: Hlc;
  /** an EventKind of this version or of a later one */
  kind: string;
  hostId: HostId | null;
  serviceId: string | null;
  /** host where an operator asked for it */
  by: string | null;
  /** the reason, in words */
  cause: string | null;
  /** the whole event in one line */
  text: string;
}

export interface Happening extends Partial<Omit<Subject, 'host'>> {
  kind: EventKind;
  /** the host that it happened to; absent: this host; null: no particular one */
  host?: HostId | null;
  serviceId?: string | null;
  /** `detail` in words, for the sentence */
  change?: string;
  by?: HostId | null;
  cause?: string | null;
  topic?: string | null;
  /** id and stamp for events from rows that all hosts read: the same everywhere */
  shared?: { id: string; stamp: Hlc };
}

/** Emits an event. It leaves after the step's rows are on disk. */
export function happened(state: State, happening: Happening): void {
  const {
    kind,
    shared,
    host = state.self,
    by = null,
    cause = null,
    serviceId = null,
    topic = null,
  } = happening;
  const subject: Subject = {
    host: host === null ? null : hostName(state, host),
    task: happening.task ?? null,
    service: happening.service ?? null,
    from: happening.from ?? null,
    detail: happening.detail ?? null,
  };
  const stamp = shared?.stamp ?? nextStamp(state);
  const who = by === null ? null : hostName(state, by);
  const words = WORDS[kind]({ ...subject, detail: happening.change ?? subject.detail });
  const why = words.endsWith('.') ? ` (${cause})` : `: ${cause}`;
  const text = `${words}${cause ? why : ''}${who === null ? '' : `, by an operator on ${who}`}`;
  const id = shared?.id ?? `${state.self}/${stamp}`;
  emit(state, {
    kind: 'event',
    event: { ...subject, id, topic, stamp, kind, hostId: host, serviceId, by: who, cause, text },
  });
}

/** Returns a stamp from a separate clock, so that events do not change the stamps of operators' writes. */
function nextStamp(state: State): Hlc {
  state.lastEvent = hlcTick(Math.max(state.lastEvent, state.meta.hlc), state.wall);
  return state.lastEvent;
}
