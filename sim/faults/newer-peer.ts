/**
 * A host of a newer version writes an unknown kind of record and an unknown field, and sends an unknown type
 * of message. All of it must pass through without harm. This host does not run here, so it shares no sequence
 * numbers with the simulated hosts.
 */

import { encode } from '../../protocol/base/wire/codec.ts';
import { decodeMessage } from '../../protocol/gossip/validate.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { signRow } from '../../protocol/rows/records/sign.ts';
import { TRUE_WALL_MS } from '../machine/clocks.ts';
import { chainOf, createCrypto, hostIdOf, MESH } from '../machine/crypto.ts';
import { alive, hostNamed, stateOf } from '../mesh/mesh.ts';
import { receive } from '../network/fabric.ts';
import { type Action, pick } from '../run/event.ts';

const NEWER = 'newer';
const ROWS_EACH = 3;

export const newerPeer: Action = {
  draw: (mesh, random) => [
    {
      afterMs: 0,
      what: 'newer-peer',
      args: { host: pick(random, mesh.hosts).name, other: pick(random, mesh.hosts).name },
    },
  ],
  act: (mesh, { host: name = '', other: to = '' }) => {
    const [host, other] = [hostNamed(mesh, name), hostNamed(mesh, to)];
    if (!host?.agent || !other?.agent || host === other || !alive(mesh).includes(host)) return 'not now';
    const { maxMessageBytes, maxBodyBytes } = host.config.tunables;
    for (const message of [encode([1, 'greet', { loudly: true }]), encode([2, 'rows', []])]) {
      const decoded = decodeMessage(message, { maxMessageBytes, maxBodyBytes });
      if (!('ignored' in decoded)) throw new Error('a message of a newer version is not ignored');
    }
    const first = Math.floor(mesh.world.now) * ROWS_EACH;
    const rows = newerRows(host.id, first, stateOf(host).meta.hlc);
    receive(other, host.id, { type: 'rows', how: 'repair', rows });
    return `${name} to ${to}`;
  },
};

function newerRows(about: string, first: number, hlc: number): Row[] {
  const origin = hostIdOf(NEWER);
  const fields: Pick<Row, 'kind' | 'id' | 'group' | 'body'>[] = [
    {
      kind: 'member',
      id: origin,
      group: 'chain',
      body: encode({ chain: chainOf(NEWER, 'operator', TRUE_WALL_MS), renewed: true }),
    },
    {
      kind: 'unheard-of',
      id: `v-${about}`,
      group: 'spec',
      body: encode({ value: 'x', future: [1, { deep: 1 }] }),
    },
    { kind: 'node', id: about, group: 'label.future', body: encode({ value: 'x', future: [1] }) },
  ];
  return fields.map((row, i) =>
    signRow(createCrypto(NEWER), MESH, { ...row, origin, hlc, epoch: 1, seq: first + i }),
  );
}
