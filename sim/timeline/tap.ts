/** Writes every message that a host sends or gets into a timeline, in full. */
import type { HostId } from '../../protocol/base/identity.ts';
import type { Message } from '../../protocol/base/message.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import type { Agent, Host } from '../machine/host.ts';
import type { Timeline } from './timeline.ts';

/** Inserts a tap before the host's wire. The tap changes no message. */
export function tapMessages(
  host: Host,
  startMs: Millis,
  names: Map<HostId, string>,
  timeline: Timeline,
): void {
  const { wire } = host;
  const { send, broadcast, opened } = wire;
  const line = (text: string): void =>
    void timeline.lines.push({ atMs: host.world.now - startMs, host: host.name, kind: 'message', text });
  const nameOf = (id: HostId): string => names.get(id) ?? id.slice(0, 6);
  wire.send = (from, to, message) => {
    line(`-> ${nameOf(to)} ${messageText(message, names)}`);
    send(from, to, message);
  };
  wire.broadcast = (from, message) => {
    line(`-> all ${messageText(message, names)}`);
    broadcast(from, message);
  };
  const listen = (agent: Agent): void => {
    const { post } = agent.loop;
    agent.loop.post = (event) => {
      if (event.kind === 'message') line(`<- ${nameOf(event.from)} ${messageText(event.message, names)}`);
      post(event);
    };
  };
  wire.opened = (agent) => {
    opened(agent);
    listen(agent);
  };
  if (host.agent) listen(host.agent);
}

function messageText(message: Message, names: Map<HostId, string>): string {
  if (message.type === 'rows')
    return `rows (${message.how}) ${message.rows.map((row) => rowText(row, names)).join('; ')}`;
  const { type, ...rest } = message;
  return `${type} ${JSON.stringify(rest, compact)}`;
}

const rowText = ({ kind, id, group, origin, epoch, seq, body }: Row, names: Map<HostId, string>): string =>
  `${kind}/${id}/${group} of ${names.get(origin) ?? origin.slice(0, 6)} ${epoch}.${seq} ${JSON.stringify(decode(body), compact)}`;

/** Shortens bytes to their length, and a table of buckets to the number of those in use. */
function compact(_key: string, value: unknown): unknown {
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  if (value instanceof Uint32Array)
    return `${value.filter((word) => word !== 0).length} words of ${value.length}`;
  return value;
}
