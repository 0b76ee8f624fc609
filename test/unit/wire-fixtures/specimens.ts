/**
 * One example of everything that agents send or store, made from fixed keys: each run gives the same bytes.
 */
import { publicKeyOf, type RawKeyPair, sha256, signerOf } from '../../../agent/base/keys/node-crypto.ts';
import type { Message } from '../../../protocol/base/message.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { encodeHeartbeat, hostIdPrefix } from '../../../protocol/membership/heartbeat/packet.ts';
import type { KindName, RecordBodies } from '../../../protocol/rows/records/index.ts';
import type { Row } from '../../../protocol/rows/records/row.ts';
import { signRow } from '../../../protocol/rows/records/sign.ts';
import {
  type CertificateBody,
  encodeChain,
  type MeshCertificate,
  signCertificate,
} from '../../../protocol/rows/trust/certificate.ts';
import { keyId } from '../../../protocol/rows/trust/crypto.ts';
import { formatInvite } from '../../../protocol/rows/trust/invite.ts';

/** 2026-03-01 */
export const WALL = 1_772_323_200_000;
const DAY_MS = 86_400_000;

const keys = (kind: 'ed25519' | 'x25519', first: number): RawKeyPair => {
  const seed = Uint8Array.from({ length: 32 }, (_, i) => (first + i) % 256);
  return { seed, publicKey: publicKeyOf(kind, seed) };
};
const root = keys('ed25519', 1);
const firstHost = keys('ed25519', 2);
const inviteKeys = keys('ed25519', 3);
const secondHost = keys('ed25519', 4);
export const MESH = keyId(root.publicKey, sha256);
export const HOST = keyId(secondHost.publicKey, sha256);
export const HOST_KEY = secondHost.publicKey;
const OTHER = keyId(firstHost.publicKey, sha256);

const certify = (
  issuer: RawKeyPair,
  subject: RawKeyPair,
  serial: string,
  over: Pick<CertificateBody, 'kind' | 'role'> & Partial<CertificateBody>,
): MeshCertificate =>
  signCertificate(
    {
      version: 1,
      mesh: MESH,
      subject: subject.publicKey,
      issuer: issuer.publicKey,
      serial,
      notBefore: WALL,
      notAfter: WALL + 7_300 * DAY_MS,
      ...over,
    },
    signerOf(issuer.seed),
  );

const dh = (first: number): Uint8Array => keys('x25519', first).publicKey;
const founder = certify(root, firstHost, 'founder', { kind: 'host', role: 'operator', dh: dh(5) });
const forInvite = certify(firstHost, inviteKeys, 'invite', { kind: 'invite', role: 'worker', uses: 3 });
const joiner = certify(inviteKeys, secondHost, 'joiner', { kind: 'host', role: 'worker', dh: dh(6) });
const chain = [joiner, forInvite, founder];

const SERVICE = `0k8qz2m1c00${OTHER.slice(0, 14)}`;
const GENERATION = `${SERVICE}-${'0'.repeat(25)}`;

/** These are the records of 0.1.0. A new kind or field goes into the examples of the version that adds it. */
const BODIES: [kind: KindName, id: string, group: string, body: RecordBodies[KindName]][] = [
  ['alert', OTHER, 'verdict', { incarnation: 3, says: 'agent-down', silentMs: 2_500 }],
  ['claim', `${SERVICE}.2`, GENERATION, claim({})],
  [
    'claim',
    `${SERVICE}.3`,
    GENERATION,
    claim({
      run: -1,
      finished: true,
      exitCode: 7,
      container: null,
      containerId: null,
      address: null,
      why: {
        bids: [{ host: OTHER, score: 910_000, term: 1 }],
        refused: [{ host: HOST, filter: 'ports', reason: 'port 80/tcp is taken' }],
        loads: { [OTHER]: [120, 450] },
        decidedBy: undefined,
        movedFrom: undefined,
      },
    }),
  ],
  ['host', HOST, 'self', host()],
  ['member', HOST, 'chain', { chain: encodeChain(chain) }],
  ['node', OTHER, 'availability', { value: 'drain' }],
  ['node', OTHER, 'label.disk%2ftype', { value: undefined }],
  ['probe', OTHER, `${SERVICE}.2|${GENERATION}`, { incarnation: 3, dead: true, reached: undefined }],
  ['rollout', SERVICE, 'update', { generation: GENERATION, slots: [`${SERVICE}.1`], floor: '' }],
  ['service', SERVICE, 'Name', { writes: 1, value: 'shop_web' }],
  [
    'service',
    SERVICE,
    'TaskTemplate',
    { writes: 2, value: { ContainerSpec: { Image: 'nginx', Env: ['A=b'] }, ForceUpdate: 1 } },
  ],
  ['service', SERVICE, 'removed', { writes: 3, value: true }],
];

function claim(over: Partial<RecordBodies['claim']>): RecordBodies['claim'] {
  return {
    run: 2,
    ran: true,
    finished: false,
    exitCode: undefined,
    ranOn: undefined,
    term: 1,
    score: 870_000,
    boot: 'boot-1',
    engineStart: 'engine-1',
    memoryBytes: 67_108_864,
    nanoCpus: 500_000_000,
    image: 'nginx',
    container: 'shop_web.2',
    containerId: 'c0ffee',
    imageId: undefined,
    digests: undefined,
    address: '172.17.0.2',
    ports: [{ protocol: 'tcp', target: 80, published: 8080 }],
    since: WALL,
    attempts: undefined,
    quarantine: undefined,
    note: 'pulled in 3 s',
    failure: undefined,
    why: undefined,
    ...over,
  };
}

function host(): RecordBodies['host'] {
  return {
    name: 'h2',
    address: '10.0.0.2',
    port: 7946,
    labels: { disk: 'ssd' },
    incarnation: 4,
    boot: 'boot-1',
    engineStart: 'engine-1',
    engineKind: 'docker',
    engineVersion: '20.10',
    os: 'linux',
    arch: 'x64',
    memoryBytes: 8_589_934_592,
    nanoCpus: 4_000_000_000,
    version: '0.1.0',
    left: false,
    away: undefined,
    withdrawn: undefined,
    nonce: '0f1e2d3c',
    twin: undefined,
    starts: undefined,
    meets: undefined,
    level: undefined,
    engineLabels: undefined,
    lacks: undefined,
    emptyFolders: undefined,
    readFolders: undefined,
    shut: undefined,
    noOverlay: undefined,
    fullDisk: undefined,
    fullDataDisks: undefined,
    strain: undefined,
    load: undefined,
    proxyFails: undefined,
    proxyFault: undefined,
    shutdown: undefined,
    proxyImage: undefined,
    readyProxyImage: undefined,
    proxyTurn: undefined,
    refusedRequest: undefined,
    locks: undefined,
    images: undefined,
    missingVolumes: undefined,
    unreached: undefined,
    faults: undefined,
    disputes: undefined,
    changedPaths: undefined,
    unlinked: undefined,
    narrow: undefined,
    failingDomains: undefined,
    domainAlarms: undefined,
    excusedDomains: undefined,
    differences: undefined,
    pathReports: undefined,
    ipv6: undefined,
    publicAddress: undefined,
    noCallBack: undefined,
    setBack: undefined,
  };
}

export const rows = (): Row[] => {
  const crypto = { publicKey: HOST_KEY, sign: signerOf(secondHost.seed), verify: () => false, hash: sha256 };
  return BODIES.map(([kind, id, group, body], at) =>
    signRow(crypto, MESH, {
      kind,
      id,
      group,
      origin: HOST,
      hlc: WALL * 2048 + at,
      epoch: 1,
      seq: at + 1,
      body: encode(body),
    }),
  );
};

export const messages = (): Message[] => [
  { type: 'rows', how: 'flood', rows: rows().slice(0, 2) },
  { type: 'rows', how: 'repair', rows: rows().slice(2, 3) },
  { type: 'stored', epoch: 1, seqs: [1, 2, 300] },
  { type: 'buckets', buckets: Uint32Array.from({ length: 512 }, (_, i) => i * 8_388_607) },
  { type: 'held', buckets: [{ bucket: 255, prints: [[1, 0xffffffff]] }] },
  { type: 'want', prints: [[0xffffffff, 2]] },
  { type: 'ping', token: 7 },
  { type: 'pong', token: 7, incarnation: 3 },
  { type: 'stored', epoch: 1, seqs: [1, 2, 300], unopposed: [2] },
];

export const encodedChain = (): Uint8Array => encodeChain(chain);

export const invite = (): string =>
  formatInvite(
    { mesh: MESH, chain: [forInvite, founder], seed: inviteKeys.seed, addresses: ['10.0.0.1:7946'] },
    sha256,
  );

/** The tag at the end is a constant: this example fixes the layout of the packet, not its authentication. */
export const heartbeat = (): Uint8Array =>
  encodeHeartbeat(
    {
      type: 'beat',
      sender: hostIdPrefix(HOST),
      epoch: 0,
      starts: 1_772_323,
      counter: 9,
      incarnation: 4,
      digest: [0xdeadbeef, 1],
      mainAgeMs: 20,
      wall: WALL,
      echo: 8,
      echoDelayMs: 250.5,
      load: { cpuMille: 130, memoryMille: 470, containers: 3 },
      relayed: [{ short: 77, load: { cpuMille: 1, memoryMille: 2, containers: 3 }, ageMs: 500 }],
    },
    OTHER,
    () => new Uint8Array(8).fill(0xaa),
  )!;

export const meta = (): Uint8Array => encode({ epoch: 2, seq: 41, hlc: WALL * 2048 });
