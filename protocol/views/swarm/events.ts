/** Events of the mesh as those of a swarm. Swarm has none for tasks: the engines report their containers. */
import type { EventInfo } from '../../base/contract/api.ts';
import type { EventKind } from '../../base/event-kinds.ts';
import type { State } from '../../base/state.ts';
import { type Labels, swarmIdFromName } from './objects.ts';

export interface SwarmEvent {
  Type: string;
  Action: string;
  Actor: { ID: string; Attributes: Labels };
  scope: 'swarm';
  time: number;
  timeNano: number;
}

const FORMS: Partial<Record<EventKind, [type: string, action: string, attributes?: Labels]>> = {
  'host.joined': ['node', 'create'],
  'host.removed': ['node', 'remove'],
  'host.labelled': ['node', 'update'],
  'host.overwritten': ['node', 'update'],
  'host.back': ['node', 'update', { 'state.new': 'ready' }],
  'host.stalled': ['node', 'update', { 'state.new': 'disconnected' }],
  'host.agent-down': ['node', 'update', { 'state.new': 'disconnected' }],
  'host.failed': ['node', 'update', { 'state.new': 'down' }],
  'host.left': ['node', 'update', { 'state.new': 'down' }],
  'host.drained': ['node', 'update', { 'availability.new': 'drain' }],
  'host.paused': ['node', 'update', { 'availability.new': 'pause' }],
  'host.activated': ['node', 'update', { 'availability.new': 'active' }],
  'service.deployed': ['service', 'create'],
  'service.updated': ['service', 'update'],
  'service.conflict': ['service', 'update'],
  'service.overwritten': ['service', 'update'],
  'service.removed': ['service', 'remove'],
  'service.rolled-back': ['service', 'update', { 'updatestate.new': 'rollback_started' }],
  'rollout.started': ['service', 'update', { 'updatestate.new': 'updating' }],
  'rollout.paused': ['service', 'update', { 'updatestate.new': 'paused' }],
  'rollout.done': ['service', 'update', { 'updatestate.new': 'completed' }],
  'config.created': ['config', 'create'],
  'config.updated': ['config', 'update'],
  'config.overwritten': ['config', 'update'],
  'config.removed': ['config', 'remove'],
  'secret.created': ['secret', 'create'],
  'secret.updated': ['secret', 'update'],
  'secret.overwritten': ['secret', 'update'],
  'secret.removed': ['secret', 'remove'],
  'network.created': ['network', 'create'],
  'network.conflict': ['network', 'update'],
  'network.removed': ['network', 'remove'],
};

/** Undefined if Swarm has no such event. The attribute `message` has the line of `shoal events`. */
export function swarmEvent(state: State, event: EventInfo): SwarmEvent | undefined {
  const form = Object.hasOwn(FORMS, event.kind) && FORMS[event.kind as EventKind];
  if (!form) return undefined;
  const [Type, Action, attributes] = form;
  const name = (Type === 'node' ? event.host : (event.service ?? event.detail)) ?? '';
  const ID = (Type === 'node' ? event.hostId : event.serviceId) ?? swarmIdFromName(state, Type, name);
  const ms = new Date(event.at).getTime();
  const Actor = { ID, Attributes: { name, ...attributes, message: event.text } };
  return { Type, Action, Actor, scope: 'swarm', time: Math.floor(ms / 1000), timeNano: ms * 1e6 };
}
