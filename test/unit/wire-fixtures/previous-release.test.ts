/**
 * Messages and rows only grow: the previous release's own parsers accept all that today's hosts send. It
 * would drop a row that lacks a field, and so disagree with the upgraded hosts beside it.
 */

import { beforeAll, describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { defaultCoreConfig } from '../../../protocol/base/config.ts';
import type { Message } from '../../../protocol/base/message.ts';
import type * as codec from '../../../protocol/base/wire/codec.ts';
import type * as messages from '../../../protocol/gossip/validate.ts';
import { encodeMessage } from '../../../protocol/gossip/validate.ts';
import type * as heartbeats from '../../../protocol/membership/heartbeat/packet.ts';
import { parseHeartbeat } from '../../../protocol/membership/heartbeat/packet.ts';
import type * as records from '../../../protocol/rows/records/index.ts';
import { RECORD_KINDS } from '../../../protocol/rows/records/index.ts';
import { cutPower, killAgent } from '../../../sim/machine/host.ts';
import { commandOk, createMesh, deploy, runFor, serviceSpec } from '../../../sim/mesh/mesh.ts';
import { NEWER_KINDS } from '../../../sim/mesh/older.ts';
import type { Sent } from '../../../sim/network/fabric.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { hasPreviousSources, loadPrevious, PREVIOUS } from '../../previous.ts';
import { hostOf } from '../mesh/scenario.ts';
import * as specimens from './specimens.ts';

const PROGRAMS: Record<string, object> = {
  'crashes:1': { exitMs: 3_000, exitCode: 1 },
  'refused:1': { refusal: `no such file: ${'x'.repeat(5_000)}: permission denied` },
};

/** Plays a mesh whose hosts write every kind of row, and returns all that they have sent. */
function playMesh(): Set<Sent> {
  const mesh = createMesh({
    hosts: 3,
    tunables: { collectEveryMs: 4_000, maxClockSkewMs: 5_000 },
    range: parseAddressRange('10.208.0.0/12')!,
    image: (name) => PROGRAMS[name] ?? {},
  });
  const sent = new Set<Sent>();
  mesh.net.onSend = (one) => sent.add(one);
  const [first, second, third] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  const running = (name: string, Image: string) =>
    serviceSpec(name, 1, { TaskTemplate: { ContainerSpec: { Image } } });
  runFor(mesh, 10_000);
  deploy(mesh, first, serviceSpec('web', 3), serviceSpec('old', 1));
  deploy(mesh, first, running('crashes', 'crashes:1'), running('refused', 'refused:1'));
  deploy(mesh, first, withStandbys('db', ['data'], { copies: 1, isAuto: true, isFenced: true }));
  commandOk(mesh, first, { command: 'removeServices', services: ['old'] });
  // A call to a watcher that fails leaves the row of a duty.
  const value = { kind: 'watcher', url: 'https://watcher.test' };
  mesh.world.outside.downUntil.set(value.url, Number.POSITIVE_INFINITY);
  commandOk(mesh, first, { command: 'putObject', type: 'target', name: 'watcher', value });
  // Until the service's tombstone is collected.
  runFor(mesh, 25_000);
  deploy(mesh, first, serviceSpec('web', 3, { TaskTemplate: { ContainerSpec: { Image: 'web:2' } } }));
  runFor(mesh, 10_000);
  // The others probe the containers of a dead agent.
  killAgent(third);
  runFor(mesh, 10_000);
  cutPower(third);
  runFor(mesh, 5_000);
  commandOk(mesh, second, { command: 'removeHost', host: third.id, force: true });
  runFor(mesh, 2_000);
  return sent;
}

describe.skipIf(!hasPreviousSources())(`release ${PREVIOUS.name}`, () => {
  let previous: typeof codec & typeof messages & typeof heartbeats & typeof records;
  let sent: Sent[];
  let all: Message[];

  beforeAll(() => {
    previous = loadPrevious(
      'protocol/base/wire/codec.ts',
      'protocol/gossip/validate.ts',
      'protocol/membership/heartbeat/packet.ts',
      'protocol/rows/records/index.ts',
    );
    sent = [...playMesh()];
    all = [...specimens.messages(), ...sent.filter((one) => typeof one === 'object' && 'type' in one)];
  });

  it('accepts each message', () => {
    const { tunables } = defaultCoreConfig();
    const answers = all.map((message) => previous.decodeMessage(encodeMessage(message), tunables));
    expect(answers.filter((answer) => 'error' in answer)).toEqual([]);
    const types = answers.flatMap((answer) => ('message' in answer ? answer.message.type : []));
    const known = ['buckets', 'granted', 'held', 'lease', 'ping', 'pong', 'rows', 'stored', 'want'];
    expect(new Set(types)).toEqual(new Set(known));
  });

  it('accepts each row of a kind that it knows', () => {
    const rows = new Set(all.flatMap((message) => (message.type === 'rows' ? message.rows : [])));
    expect(new Set([...rows].map(({ kind }) => kind))).toEqual(new Set(Object.keys(RECORD_KINDS)));
    for (const { kind, id, group, origin, body } of rows) {
      if (!previous.isKindName(kind)) continue;
      const reader = previous.RECORD_KINDS[kind];
      expect(reader.mayWrite(id, group, origin), `${kind}/${id}/${group}`).toBe(true);
      reader.parse(previous.decode(body), kind);
    }
  });

  it('reads each heartbeat', () => {
    const beats = sent.filter((one) => one instanceof Uint8Array).filter((bytes) => parseHeartbeat(bytes));
    expect(beats).not.toHaveLength(0);
    expect(beats.filter((bytes) => !previous.parseHeartbeat(bytes))).toEqual([]);
  });

  it('knows exactly the kinds of rows that the simulator shows to its older hosts', () => {
    const unknown = Object.keys(RECORD_KINDS).filter((kind) => !previous.isKindName(kind));
    expect(unknown).toEqual(NEWER_KINDS);
  });
});
