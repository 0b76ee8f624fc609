/**
 * Makes valid rows of every record kind, for the laws. It does not compile if a kind is missing. There are
 * only a few ids and values, so that rows often meet: only then can a merge go wrong.
 */
import * as fc from 'fast-check';
import type { HostRequirement } from '../../protocol/base/engine.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import type { FailureReason, FailureRecord, TaskReason } from '../../protocol/base/reasons/reason.ts';
import { slotOf } from '../../protocol/base/slot.ts';
import { formatStamp, hlcOfStamp } from '../../protocol/base/time.ts';
import { type AuctionRecord, CLAIM_PHASE, highestStartedTerm } from '../../protocol/rows/records/claim.ts';
import type { KindName, RecordBodies } from '../../protocol/rows/records/index.ts';
import { WATERMARK_ROW } from '../../protocol/rows/records/watermark.ts';
import { hostIdOf } from '../../sim/machine/crypto.ts';

/** The places and contents that rows of a kind may have. */
export interface KindRows<Body> {
  /** [id, group] pairs that this origin may write */
  place(origin: HostId): fc.Arbitrary<[id: string, group: string]>;
  body: fc.Arbitrary<Body>;
  /**
   * Carries over the parts that an honest host keeps of its own earlier row under the same key; absent if it
   * keeps none. The laws of order hold for honest hosts. A hostile host may break them for its own rows, and
   * repair must still end.
   */
  follow?(before: Body, next: Body): Body;
}

/** Members of the simulated mesh, whose keys can sign rows. */
export const NAMES = ['ada', 'bob', 'cyd'];
export const HOSTS: HostId[] = NAMES.map(hostIdOf);
/** The first id is a stamp at which rows are written here; the second is no stamp at all. */
export const SERVICES = [formatStamp(2, 's'.repeat(14)), '-'.repeat(25)];
const SLOTS = SERVICES.flatMap((service) => [slotOf(service, 1), slotOf(service, 2)]);
const GENERATIONS = ['0g1', '0g2', '0g3'];

const host = fc.constantFrom(...HOSTS);
const otherHost = (origin: HostId) => fc.constantFrom(...HOSTS.filter((id) => id !== origin));
const service = fc.constantFrom(...SERVICES);
const slot = fc.constantFrom(...SLOTS);
const generation = fc.constantFrom(...GENERATIONS);
const few = fc.integer({ min: 1, max: 4 });
const word = fc.constantFrom('', 'x', 'y');

const aboutOther = (origin: HostId, group: fc.Arbitrary<string>) => fc.tuple(otherHost(origin), group);
const risingIncarnation = <B extends { incarnation: number }>(before: B, next: B): B => ({
  ...next,
  incarnation: Math.max(before.incarnation, next.incarnation),
});

/** The latest date in JavaScript. */
const LAST_DATE_MS = 8_640_000_000_000_000;
const NO_REASONS: AuctionRecord = {
  bids: [],
  refused: [],
  loads: {},
  decidedBy: undefined,
  movedFrom: undefined,
};

const reason = fc.constantFrom<TaskReason>(
  { kind: 'scaled-down' },
  { kind: 'yielded', to: HOSTS[0]! },
  { kind: 'starts-again', pauseMs: 500, isJob: true },
  { kind: 'waits-for', service: 'shop_db', condition: 'service_healthy' },
  { kind: 'told', text: 'x' },
);
const failed = fc.record<FailureRecord>({
  host: fc.option(host, { nil: undefined }),
  times: few,
  loop: fc.option(few, { nil: undefined }),
  reason: fc.constantFrom<FailureReason>({ kind: 'exited', code: 1, output: 'x' }, { kind: 'unhealthy' }),
});

const claimBody: fc.Arbitrary<RecordBodies['claim']> = fc
  .record({
    run: fc.constantFrom(CLAIM_PHASE.released, CLAIM_PHASE.bidding, CLAIM_PHASE.started, CLAIM_PHASE.healthy),
    ran: fc.boolean(),
    finished: fc.boolean(),
    exitCode: fc.option(fc.nat(2), { nil: undefined }),
    endedAt: fc.option(fc.nat(3), { nil: undefined }),
    repeats: fc.option(fc.nat(3), { nil: undefined }),
    ranOn: fc.option(fc.constantFrom('h1', 'h2'), { nil: undefined }),
    term: fc.nat(2),
    score: fc.nat(2),
    boot: word,
    engineStart: word,
    memoryBytes: fc.nat(2),
    nanoCpus: fc.nat(2),
    image: word,
    container: fc.option(word),
    containerId: fc.option(word),
    imageId: fc.option(word, { nil: undefined }),
    hostname: fc.option(word, { nil: undefined }),
    digests: fc.option(fc.array(word, { maxLength: 2 }), { nil: undefined }),
    address: fc.option(word),
    ports: fc.array(
      fc.record({
        protocol: fc.constantFrom('tcp' as const, 'udp' as const),
        target: few,
        published: fc.nat(2),
        bound: fc.option(word, { nil: undefined }),
      }),
      { maxLength: 2 },
    ),
    since: fc.constantFrom(0, 1, LAST_DATE_MS),
    attempts: fc.option(fc.nat(2), { nil: undefined }),
    reason: fc.option(reason, { nil: undefined }),
    lastFailure: fc.option(failed, { nil: undefined }),
    crashLoop: fc.option(failed, { nil: undefined }),
    quarantine: fc.option(word, { nil: undefined }),
    note: word,
    failure: fc.option(word, { nil: undefined }),
    why: fc.option(fc.constant(NO_REASONS), { nil: undefined }),
  })
  .map((body) => ({ ...body, ran: body.ran || body.run >= CLAIM_PHASE.started }));

const volume = fc.constantFrom('data', 'data.2');

export const ROWS: { [K in KindName]: KindRows<RecordBodies[K]> } = {
  alert: {
    place: (origin) => aboutOther(origin, fc.constant('verdict')),
    body: fc.record({
      incarnation: few,
      says: fc.constantFrom(
        'alive' as const,
        'stalled' as const,
        'agent-down' as const,
        'unreachable' as const,
      ),
      silentMs: fc.nat(3),
    }),
    follow: risingIncarnation,
  },
  claim: {
    place: () => fc.tuple(slot, generation),
    body: claimBody,
    follow: (before, next) => {
      // A host that bids again after its claim ran takes a higher term.
      const again = next.run === CLAIM_PHASE.bidding ? highestStartedTerm(before) + 1 : 0;
      return { ...next, ran: before.ran || next.ran, term: Math.max(before.term, next.term, again) };
    },
  },
  confirmation: {
    place: (origin) => fc.constant([origin, 'services']),
    body: fc.record({ upTo: few, known: fc.uint8Array({ minLength: 16, maxLength: 16 }) }),
  },
  copy: {
    place: (origin) => volume.map((name) => [name, origin]),
    body: fc.record({ since: few, gone: fc.boolean() }),
  },
  duty: {
    place: () => fc.constant(['alerts mesh', 'turn']),
    body: fc.record({
      of: word,
      turn: few,
      seen: fc.dictionary(host, few, { maxKeys: 2 }),
      memory: fc.option(word),
      failure: fc.option(fc.record({ tries: few, error: word, at: few, pauseMs: few })),
    }),
  },
  host: {
    place: (origin) => fc.constant([origin, 'self']),
    body: fc.record({
      name: word,
      address: word,
      port: few,
      labels: fc.dictionary(word, word, { maxKeys: 2 }),
      incarnation: few,
      nonce: fc.option(word, { nil: undefined }),
      twin: fc.option(word, { nil: undefined }),
      starts: fc.option(few, { nil: undefined }),
      meets: fc.option(fc.array(word, { maxLength: 2 }), { nil: undefined }),
      level: fc.option(few, { nil: undefined }),
      engineLabels: fc.option(fc.dictionary(word, word, { maxKeys: 1 }), { nil: undefined }),
      lacks: fc.option(fc.array(fc.constant<HostRequirement>('path:/x'), { maxLength: 2 }), {
        nil: undefined,
      }),
      emptyFolders: fc.option(fc.subarray<HostRequirement>(['path:/x']), { nil: undefined }),
      readFolders: fc.option(fc.subarray<HostRequirement>(['path:/y']), { nil: undefined }),
      ipv6: fc.option(fc.boolean(), { nil: undefined }),
      publicAddress: fc.option(fc.ipV4(), { nil: undefined }),
      noCallBack: fc.option(fc.boolean(), { nil: undefined }),
      setBack: fc.option(fc.record({ upTo: few, isAgreed: fc.boolean() }), { nil: undefined }),
      noOverlay: fc.constant(undefined),
      fullDisk: fc.constant(undefined),
      fullDataDisks: fc.constant(undefined),
      strain: fc.constant(undefined),
      load: fc.constant(undefined),
      proxyFails: fc.option(fc.boolean(), { nil: undefined }),
      proxyFault: fc.constantFrom(undefined, 'no image'),
      locks: fc.constantFrom(undefined, [1]),
      shutdown: fc.constantFrom(undefined, {
        since: 1,
        isPowerOff: false,
        isStopping: true,
        backAt: undefined,
      }),
      proxyImage: fc.constantFrom(undefined, 'no image'),
      readyProxyImage: fc.constantFrom(undefined, 'no image'),
      proxyTurn: fc.constantFrom(undefined, 2),
      refusedRequest: fc.constant(undefined),
      images: fc.constantFrom(undefined, [{ image: 'web:1', status: 'failed' as const }]),
      missingVolumes: fc.constantFrom(undefined, ['shop_db']),
      unreached: fc.constantFrom(undefined, [{ host: 'other', isSilent: true, domains: 'shop.test' }]),
      faults: fc.constantFrom(undefined, ['a fault']),
      disputes: fc.constantFrom(undefined, ['a dispute']),
      changedPaths: fc
        .constantFrom(undefined, [{ service: 'x', version: 'y', isSeen: false }])
        .map((all) => all && [...all]),
      unlinked: fc.constantFrom(undefined, [{ host: 'other', isPortOpen: true, isApart: false }]),
      narrow: fc.constantFrom(undefined, [700_416]),
      failingDomains: fc.constantFrom(undefined, ['a.test']),
      excusedDomains: fc.constantFrom(undefined, ['a.test']),
      domainAlarms: fc.constantFrom(undefined, [{ domain: 'a.test', release: '1', bystanders: ['s'] }]),
      differences: fc.constantFrom(undefined, [
        {
          service: 's',
          release: '1',
          domain: 'a.test',
          path: '',
          kind: 'more-failures' as const,
          change: 'x',
          size: 3,
        },
      ]),
      pathReports: fc.constantFrom(undefined, [
        { domain: 'a.test', path: 'GET /', release: '1', good: 0, failed: 5, before: { good: 9, failed: 0 } },
      ]),
      shut: fc.option(fc.array(word, { maxLength: 2 }), { nil: undefined }),
      boot: word,
      engineStart: word,
      engineKind: word,
      engineVersion: word,
      os: word,
      arch: word,
      memoryBytes: few,
      nanoCpus: few,
      version: word,
      left: fc.boolean(),
      withdrawn: fc.option(fc.boolean(), { nil: undefined }),
      away: fc.option(fc.boolean(), { nil: undefined }),
    }),
    follow: risingIncarnation,
  },
  lease: {
    place: (origin) => fc.constant([origin, 'block']),
    body: fc.record({
      block: fc.constantFrom(700_416, 700_417),
      range: fc.constant({ first: 700_416, bits: 12 }),
      since: few,
      settled: fc.boolean(),
      path: fc.constantFrom('vxlan' as const, 'host-gw' as const),
      mtu: fc.constant(1_500),
    }),
  },
  member: {
    place: (origin) => fc.constant([origin, 'chain']),
    body: fc.record({ chain: fc.uint8Array({ minLength: 1, maxLength: 2 }) }),
  },
  node: {
    place: () => fc.tuple(host, fc.constantFrom('availability', 'removed', 'label.x')),
    body: fc.record({ value: fc.option(word, { nil: undefined }) }),
  },
  probe: {
    place: (origin) =>
      aboutOther(
        origin,
        fc.tuple(slot, generation).map(([at, of]) => `${at}|${of}`),
      ),
    body: fc.record({ incarnation: few, dead: fc.boolean(), reached: fc.constantFrom(true, undefined) }),
    follow: risingIncarnation,
  },
  revocation: {
    place: (origin) => fc.constant(['gone', `${origin}.0`]),
    body: fc.record({
      pieces: fc.constant(1),
      at: fc.constant(undefined),
      block: fc.constantFrom(7, undefined),
      kept: fc.uint8Array({ minLength: 16, maxLength: 16 }),
    }),
  },
  rollout: {
    place: () => service.map((id) => [id, 'update']),
    body: fc.record({
      generation,
      slots: fc.array(slot, { maxLength: 2 }),
      floor: fc.constantFrom('', ...GENERATIONS),
    }),
    follow: (before, next) => ({ ...next, floor: [before.floor, next.floor].sort().at(-1)! }),
  },
  service: {
    place: () =>
      fc.tuple(service, fc.constantFrom('Name', 'TaskTemplate', 'label.x', 'File', 'Keys', 'removed')),
    body: fc.record({ writes: few, value: fc.option(word) }),
  },
  hostname: {
    place: (origin) => volume.map((name) => [name, origin]),
    body: fc.record({ at: few, names: fc.array(fc.tuple(word, word), { maxLength: 2 }) }),
  },
  standby: {
    place: (origin) => volume.map((name) => [name, origin]),
    body: fc.record({
      plan: fc.option(
        fc.record({
          keepers: fc.subarray(HOSTS),
          since: few,
          everyMs: few,
          error: fc.option(word),
          warning: fc.constantFrom(undefined, 'use xfs'),
          isApart: fc.constantFrom(true, undefined),
          fence: fc.option(fc.record({ heirs: fc.subarray(HOSTS), home: few }), { nil: undefined }),
        }),
      ),
      accepts: fc.option(few),
      finalMark: fc.constantFrom(undefined, 1),
      held: fc.option(
        fc.record({
          from: host,
          line: few,
          isCurrent: fc.boolean(),
          takenAt: few,
          lostMs: fc.option(few),
          waits: fc.option(word),
          isDue: fc.boolean(),
          finalMark: fc.constantFrom(undefined, 1),
          fault: word,
        }),
      ),
    }),
  },
  volume: {
    place: () => volume.map((name) => [name, 'home']),
    body: fc.record({
      host: fc.option(host),
      since: few,
      filled: fc.boolean(),
      forgotten: fc.array(fc.tuple(host, few), { maxLength: 2 }),
      isShared: fc.option(fc.boolean()),
      dataSince: few,
      left: fc.array(fc.tuple(host, few), { maxLength: 2 }),
    }),
  },
  watermark: {
    place: () => fc.constant([WATERMARK_ROW.id, WATERMARK_ROW.group]),
    body: fc.record({ upTo: few, living: fc.subarray(SERVICES) }),
    // A service that was removed once never returns to the list.
    follow: (before, next) => ({
      upTo: Math.max(before.upTo, next.upTo),
      living: next.living.filter((id) => hlcOfStamp(id) > before.upTo || before.living.includes(id)),
    }),
  },
};
