/**
 * The checks of the decoder of version 0.1.0, as a copy: what passes here can be read by an agent of that
 * version. The copy uses no code of the project, so that no later change can alter it. Unknown fields and
 * kinds pass, as 0.1.0 keeps them.
 */
import { Unpackr } from 'msgpackr';
import { z } from 'zod';

const unpackr = new Unpackr({ useRecords: false, int64AsType: 'number', copyBuffers: true });
export const unpack = (bytes: Uint8Array): unknown => unpackr.unpack(new Uint8Array(bytes));

const text = (max = 1024) => z.string().max(max);
const whole = (min = 0, max = Number.MAX_SAFE_INTEGER) => z.number().int().min(min).max(max);
const name = text(300).regex(/^[^/]+$/);
const bytes = (min: number, max: number) =>
  z.instanceof(Uint8Array).refine(({ length }) => length >= min && length <= max);

export const row = z.tuple([
  name,
  name,
  name,
  name,
  whole(),
  whole(),
  whole(),
  bytes(0, 1024 * 1024),
  bytes(64, 64),
]);

const word = whole(0, 0xffffffff);
const prints = z.array(z.tuple([word, word])).max(20_000);
export const message = z.union([
  z.tuple([z.literal(1), z.literal('rows'), z.enum(['flood', 'repair']), z.array(row).max(20_000)]),
  z.tuple([z.literal(1), z.literal('stored'), whole(), z.array(whole()).max(20_000)]).rest(z.unknown()),
  z.tuple([z.literal(1), z.literal('buckets'), bytes(2048, 2048)]),
  z.tuple([z.literal(1), z.literal('held'), z.array(z.object({ bucket: whole(0, 255), prints })).max(256)]),
  z.tuple([z.literal(1), z.literal('want'), prints]),
  z.tuple([z.literal(1), z.enum(['ping', 'pong']), whole()]).rest(z.unknown()),
]);

const labels = z.record(z.string(), text());
const port = z.object({
  protocol: z.enum(['tcp', 'udp']),
  target: whole(1, 65_535),
  published: whole(0, 65_535),
});
const why = z.object({
  bids: z.array(z.object({ host: text(40), score: whole(), term: whole() })).max(200),
  refused: z.array(z.object({ host: text(40), filter: text(40), reason: text(300) })).max(200),
  loads: z.record(z.string(), z.tuple([whole(0, 1000), whole(0, 1000)])),
});
const nullish = <T extends z.ZodType>(of: T) => of.nullish();

export const bodies: Record<string, z.ZodType> = {
  alert: z.object({
    incarnation: whole(),
    says: z.enum(['alive', 'stalled', 'agent-down', 'unreachable']),
    silentMs: whole(),
  }),
  claim: z.object({
    run: whole(-1, 2),
    ran: z.boolean(),
    finished: z.boolean(),
    exitCode: nullish(whole(-1, 0x7fffffff)),
    term: whole(0, 2 ** 40),
    score: whole(0, 1_000_000),
    boot: text(200),
    engineStart: text(200),
    memoryBytes: whole(),
    nanoCpus: whole(),
    image: text(),
    container: nullish(text(300)),
    containerId: nullish(text(100)),
    address: nullish(text(60)),
    ports: z.array(port).max(200),
    since: whole(0, 8_640_000_000_000_000),
    attempts: nullish(whole(0, 2 ** 40)),
    quarantine: nullish(text(500)),
    note: text(500),
    failure: nullish(text(500)),
    why: nullish(why),
  }),
  confirmation: z.object({ upTo: whole(), known: bytes(16, 64) }),
  host: z.object({
    name: text(253),
    address: text(253),
    port: whole(0, 65_535),
    labels,
    incarnation: whole(),
    boot: text(200),
    engineStart: text(200),
    engineKind: text(20),
    engineVersion: text(100),
    os: text(40),
    arch: text(40),
    memoryBytes: whole(),
    nanoCpus: whole(),
    version: text(40),
    left: z.boolean(),
    nonce: nullish(text(100)),
    twin: nullish(text(100)),
  }),
  lease: z.object({
    block: whole(0, 2 ** 24 - 1),
    range: z.object({ first: whole(0, 2 ** 24 - 1), bits: whole(8, 23) }),
    since: whole(),
    settled: z.boolean(),
    path: z.enum(['vxlan', 'host-gw']),
    mtu: whole(576, 65_535),
  }),
  member: z.object({ chain: bytes(1, 32 * 1024) }),
  node: z.object({ value: nullish(text(1_024)) }),
  probe: z.object({ incarnation: whole(), dead: z.boolean() }),
  rollout: z.object({ generation: text(80), slots: z.array(text(80)).max(10_000), floor: text(80) }),
  service: z.object({ writes: whole(1), value: z.unknown() }),
  watermark: z.object({ upTo: whole(), living: z.array(text(30)).max(2_000) }),
};

const key = bytes(32, 32);
export const chain = z
  .array(
    z.object({
      version: z.literal(1),
      mesh: text(64),
      kind: z.enum(['host', 'invite']),
      subject: key,
      dh: nullish(key),
      role: z.enum(['operator', 'worker']),
      issuer: key,
      serial: text(64),
      notBefore: whole(),
      notAfter: whole(),
      uses: nullish(whole(1, 1_000_000)),
      signature: bytes(64, 64),
    }),
  )
  .max(16);

export const invite = z.object({
  mesh: text(64),
  chain,
  seed: key,
  addresses: z.array(text(300)).max(32),
});

export const meta = z.object({ epoch: whole(1), seq: whole(), hlc: whole() });

/**
 * A heartbeat of version 1 has 62 bytes, and 10 more for each relayed load; 0.1.0 skips all bytes after
 * these.
 */
export const isHeartbeat = (packet: Uint8Array): boolean =>
  packet.length >= 62 &&
  packet.length <= 160 &&
  packet[0] === 1 &&
  [1, 2, 3].includes(packet[1]!) &&
  54 + packet[53]! * 10 + 8 <= packet.length;
