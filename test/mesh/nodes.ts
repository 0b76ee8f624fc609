/** Starts nodes of several meshes in this process on 127.0.0.1, each with a record of what it received. */

import { connect, createServer, type Socket } from 'node:net';
import { sha256 } from '../../agent/base/keys/node-crypto.ts';
import { type CallStream, createMeshTransport, type MeshTransport } from '../../agent/drivers/mesh/mesh.ts';
import type { TransportOptions } from '../../agent/drivers/mesh/options.ts';
import type { AdmissionPolicy } from '../../agent/drivers/mesh/welcome.ts';
import { freePorts } from '../../cli/demo/ports.ts';
import type { PeerEndpoint } from '../../protocol/base/effect.ts';
import type { MeshCertificate } from '../../protocol/rows/trust/certificate.ts';
import { keyId } from '../../protocol/rows/trust/crypto.ts';
import { crypto, issue, makeRoot, type Party } from '../unit/trust/chains.ts';

export interface Root {
  mesh: string;
  party: Party;
}

export interface TestNode {
  host: string;
  mesh: MeshTransport;
  party: Party;
  target: () => PeerEndpoint;
  up: string[];
  down: string[];
  frames: { from: string; text: string }[];
  floods: string[];
  calls: CallStream[];
  log: string[];
}

const started = new Set<MeshTransport>();

export async function closeAll(): Promise<void> {
  await Promise.all([...started].map((mesh) => mesh.close()));
  started.clear();
}

export async function stop(node: TestNode): Promise<void> {
  started.delete(node.mesh);
  await node.mesh.close();
}

export function newRoot(): Root {
  const { keys, mesh } = makeRoot();
  return { mesh, party: { keys, chain: [] } };
}

export const newParty = (root: Root): Party =>
  issue(root.mesh, 'host', root.party, { notBefore: Date.now() - 1000, notAfter: Date.now() + 3_600_000 });

export interface NodeOptions {
  party?: Party;
  /** sent instead of the party's own chain */
  chain?: MeshCertificate[];
  port?: number;
  admitter?: AdmissionPolicy;
  standing?: TransportOptions['standing'];
  idleMs?: number;
}

export async function startNode(root: Root, options: NodeOptions = {}): Promise<TestNode> {
  const party = options.party ?? newParty(root);
  const host = keyId(party.keys.publicKey, sha256);
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('utf8');
  const record = { up: [], down: [], frames: [], floods: [], calls: [], log: [] } satisfies Partial<TestNode>;
  const seen: Pick<TestNode, keyof typeof record> = record;
  // A node may start again on its port, so no other test may get that meanwhile.
  const port = options.port ?? (await freePorts(1))[0]!;
  const mesh = createMeshTransport({
    identity: { host, signing: party.keys },
    mesh: root.mesh,
    chain: options.chain ?? party.chain,
    crypto,
    listen: { address: '127.0.0.1', port },
    ...(options.admitter && { admitter: options.admitter }),
    ...(options.standing && { standing: options.standing }),
    ...(options.idleMs !== undefined && { idleMs: options.idleMs }),
    log: (line) => seen.log.push(line),
    events: {
      peerUp: (peer) => seen.up.push(peer),
      peerDown: (peer) => seen.down.push(peer),
      frame: (from, bytes) => {
        seen.frames.push({ from, text: text(bytes) });
        return undefined;
      },
      flood: (_, bytes) => seen.floods.push(text(bytes)),
      call: (_, stream) => seen.calls.push(stream),
    },
  });
  await mesh.start();
  started.add(mesh);
  const target = (): PeerEndpoint => ({
    host,
    publicKey: party.keys.publicKey,
    address: '127.0.0.1',
    port: mesh.address.port,
  });
  return { host, mesh, party, target, ...seen };
}

/**
 * Dials a port of this machine, and answers with the id of the host there, or with the reason why there is no
 * link. Tests poll it, as an attempt may run out of its time on a busy machine.
 */
export const dialled = (from: MeshTransport, port: number, address = '127.0.0.1'): Promise<string> =>
  from.dial(address, port).catch(({ message }: Error) => message);

export const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Connects each node to those that `links` returns for it. */
export function link(nodes: TestNode[], links: (i: number) => number[]): void {
  nodes.forEach((node, i) => {
    node.mesh.setLinks(links(i).map((j) => nodes[j]!.target()));
  });
}

export const fullMesh = (nodes: TestNode[]): void =>
  link(nodes, (i) => nodes.map((_, j) => j).filter((j) => j !== i));

let round = 0;

/**
 * Broadcasts markers until every node has one from every other. Then all paths of the flood work, and
 * everything flooded before has arrived. The markers are removed from the records.
 */
export async function floodStands(nodes: TestNode[]): Promise<void> {
  const deadline = performance.now() + 180_000;
  // Markers from all nodes to all others grow with the square of their number. With a short wait they would
  // pile up.
  let waitMs = Math.max(300, 2 * nodes.length ** 2);
  const heard = (node: TestNode, mark: string): boolean => node.floods.includes(mark);
  for (;;) {
    round += 1;
    const marks = nodes.map((node) => `mark ${round} ${node.host}`);
    nodes.forEach((node, i) => {
      node.mesh.broadcast(bytesOf(marks[i]!));
    });
    const all = (): boolean =>
      nodes.every((node, at) => marks.every((mark, i) => i === at || heard(node, mark)));
    if (await happens(all, waitMs)) break;
    waitMs *= 1.5;
    if (performance.now() > deadline) throw new Error('the flood never stood');
  }
  for (const { floods } of nodes) {
    floods.splice(0, floods.length, ...floods.filter((text) => !text.startsWith('mark ')));
  }
  // On a busy machine a first connection may miss the deadline of its greeting. That is no lost link.
  for (const node of nodes.filter((node) => !stood.has(node))) {
    stood.add(node);
    node.down.length = 0;
  }
}

const stood = new WeakSet<TestNode>();

/** True if the condition comes true within `ms`. */
export async function happens(condition: () => boolean, ms: number): Promise<boolean> {
  const deadline = performance.now() + ms;
  while (!condition()) {
    if (performance.now() > deadline) return false;
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  return true;
}

export async function until(what: string, condition: () => boolean, ms = 180_000): Promise<void> {
  if (!(await happens(condition, ms))) throw new Error(`not within ${ms} ms: ${what}`);
}

/**
 * A cable that can be cut: forwards TCP to `port` until it is frozen, and then carries nothing in either
 * direction.
 */
export async function cable(
  port: number,
): Promise<{ port: number; bytesBack(): number; freeze(): void; cut(): void }> {
  const sockets = new Set<Socket>();
  let bytesBack = 0;
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1').on('data', (data) => {
      bytesBack += data.length;
    });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from);
      from.on('error', () => to.destroy());
      from.pipe(to);
    }
  });
  server.listen(0, '127.0.0.1');
  await until('the cable is there', () => server.listening);
  const address = server.address();
  return {
    port: typeof address === 'object' && address ? address.port : 0,
    bytesBack: () => bytesBack,
    freeze: () => {
      for (const socket of sockets) socket.unpipe().pause();
    },
    cut: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}
