/**
 * Gives a core any valid rows that other members may write. No row, and no order of rows, may make a step or
 * a query fail: one faulty or newer host must never stop the others.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createCoreState, step } from '../../protocol/agent.ts';
import { defaultCoreConfig } from '../../protocol/base/config.ts';
import { FILE_KINDS } from '../../protocol/base/contract/files.ts';
import type { IncomingEvent } from '../../protocol/base/input.ts';
import type { State } from '../../protocol/base/state.ts';
import { hlcFromWall } from '../../protocol/base/time.ts';
import { encode } from '../../protocol/base/wire/codec.ts';
import { readFileContent } from '../../protocol/model/objects/files/content.ts';
import { SERVICE_GROUPS } from '../../protocol/model/services/join.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { signRow } from '../../protocol/rows/records/sign.ts';
import { listStoredFiles } from '../../protocol/views/queries/files.ts';
import { answerFreshness, listHosts } from '../../protocol/views/queries/hosts.ts';
import { listServices, serviceDetail } from '../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../protocol/views/queries/tasks.ts';
import { placementInfo } from '../../protocol/views/queries/why.ts';
import { chainOf, createCrypto, hostIdOf, MESH } from '../../sim/machine/crypto.ts';
import { HOSTS, NAMES, SERVICES } from './bodies.ts';
import { ALL_KINDS, wildRows } from './rows.ts';

const RUNS = Number(process.env.LAW_RUNS ?? 200);
const WALL_MS = 1_772_323_200_000;
const SELF = 'eve';
const CRYPTO = new Map(NAMES.map((name) => [hostIdOf(name), createCrypto(name)]));

const sign = (row: Omit<Row, 'sig'>): Row => signRow(CRYPTO.get(row.origin)!, MESH, row);

/** The certificates of the members, which they send first. */
const CERTIFICATES: Row[] = NAMES.map((name) => {
  const origin = hostIdOf(name);
  const body = encode({ chain: chainOf(name, 'operator', WALL_MS) });
  return sign({ kind: 'member', id: origin, group: 'chain', origin, hlc: 1, epoch: 1, seq: 1, body });
});

/** A valid service. In the tests one of its groups is replaced by any value. */
const SERVICE: Record<string, unknown> = {
  [SERVICE_GROUPS.name]: 'web',
  [SERVICE_GROUPS.task]: {
    ContainerSpec: { Image: 'web:1', Env: ['A=b'] },
    Resources: { Limits: { NanoCPUs: 1e9 } },
  },
  [SERVICE_GROUPS.mode]: { Replicated: { Replicas: 2 } },
  [SERVICE_GROUPS.hostPorts]: [{ TargetPort: 81, PublishedPort: 8081, PublishMode: 'host' }],
};

/** A valid config, whose rows have the ids of services here. */
const FILE = { kind: 'config', name: 'a.conf', stack: null, bytes: 4, pieces: 1, isFolder: false };

const json = fc.jsonValue({ maxDepth: 2 });
const groupValue = fc.oneof(
  { weight: 3, arbitrary: json },
  fc.constantFrom<unknown>(
    { Replicated: { Replicas: -1 } },
    { Replicated: { Replicas: 1e12 } },
    { Replicated: 'x' },
    { Global: 1 },
  ),
  fc.constantFrom<unknown>(
    { ContainerSpec: null },
    { ContainerSpec: { Image: 7, Env: 'x' } },
    { ContainerSpec: {} },
  ),
  json.map((value) => ({ ContainerSpec: { Image: 'web:1', Env: value, Labels: value, Healthcheck: value } })),
  json.map((value) => ({
    ContainerSpec: { Image: 'web:1' },
    Placement: value,
    Resources: value,
    RestartPolicy: value,
  })),
  json.map((value) => ({ ContainerSpec: { Image: 'web:1' }, Placement: { Constraints: value } })),
  json.map((value) => ({ ContainerSpec: { Image: 'web:1', Secrets: value, Configs: [{ File: value }] } })),
  json.map((value) => ({ ...FILE, kind: 'secret', name: value })),
  fc.constantFrom(FILE, { ...FILE, kind: 'secret' }, new Uint8Array(4), {
    [hostIdOf(SELF)]: new Uint8Array(48),
  }),
  json.map((value) => ({ Ports: [{ TargetPort: value, PublishedPort: value, Protocol: value }] })),
);

const serviceRows: fc.Arbitrary<Row[]> = fc
  .tuple(
    fc.constantFrom(...SERVICES),
    fc.constantFrom(...HOSTS),
    fc.constantFrom(...Object.values(SERVICE_GROUPS), 'File', 'Keys', 'Piece.0'),
    groupValue,
  )
  .map(([id, origin, spoilt, value]) => {
    const groups = Object.entries({ File: FILE, 'Piece.0': new Uint8Array(4), ...SERVICE, [spoilt]: value });
    return groups.map(([group, content], seq) =>
      sign({
        ...{ kind: 'service', id, group, origin, hlc: hlcFromWall(WALL_MS) + 5, epoch: 1, seq: 50 + seq },
        body: encode({ writes: 1, value: content }),
      }),
    );
  });

const memberRows = wildRows(ALL_KINDS, 6).map((rows) =>
  rows.filter(({ kind }) => kind !== 'member').map(sign),
);

interface Driver {
  state: State;
  now: number;
  timers: { at: number; timer: string; token: number }[];
}

function feed(driver: Driver, event: IncomingEvent): void {
  const input = { now: driver.now, wall: WALL_MS + driver.now, ...event };
  for (const effect of step(driver.state, input)) {
    if (effect.kind === 'timer') driver.timers.push({ ...effect, at: driver.now + effect.afterMs });
  }
}

function runFor(driver: Driver, ms: number): void {
  const end = driver.now + ms;
  for (let due = next(driver, end); due; due = next(driver, end)) {
    driver.now = due.at;
    driver.timers.splice(driver.timers.indexOf(due), 1);
    feed(driver, { kind: 'timer', timer: due.timer, token: due.token });
  }
  driver.now = end;
}

const next = (driver: Driver, end: number): Driver['timers'][number] | undefined =>
  driver.timers.filter(({ at }) => at <= end).sort((a, b) => a.at - b.at)[0];

const ENGINE = {
  kind: 'docker' as const,
  version: '28',
  startId: 'e1',
  os: 'linux',
  arch: 'x86_64',
  memoryBytes: 2e9,
  nanoCpus: 2e9,
};

function start(): Driver {
  const identity = {
    self: hostIdOf(SELF),
    mesh: MESH,
    role: 'operator' as const,
    chain: chainOf(SELF, 'operator', WALL_MS),
  };
  const facts = {
    name: SELF,
    address: '10.0.0.9',
    port: 7946,
    labels: {},
    boot: 'b1',
    version: '0.1.0',
    nonce: 'n1',
  };
  const restored = { identity, facts, rows: [], meta: { epoch: 1, seq: 0, hlc: 0 }, seed: 1 };
  const driver: Driver = {
    state: createCoreState(defaultCoreConfig(), restored, createCrypto(SELF)),
    now: 0,
    timers: [],
  };
  feed(driver, { kind: 'start' });
  feed(driver, { kind: 'engine', event: { event: 'up', info: ENGINE } });
  feed(driver, { kind: 'engine', event: { event: 'inventory', containers: [] } });
  feed(driver, { kind: 'peerUp', host: HOSTS[0]! });
  feed(driver, {
    kind: 'message',
    from: HOSTS[0]!,
    message: { type: 'rows', how: 'repair', rows: CERTIFICATES },
  });
  // The other host holds nothing more, so the core counts as synced.
  feed(driver, { kind: 'message', from: HOSTS[0]!, message: { type: 'held', buckets: [] } });
  runFor(driver, 1_000);
  return driver;
}

function hear(rows: Row[]): Driver {
  const driver = start();
  for (const how of ['flood', 'repair'] as const) {
    feed(driver, { kind: 'message', from: HOSTS[0]!, message: { type: 'rows', how, rows } });
    runFor(driver, 1_500);
  }
  ask(driver.state);
  return driver;
}

function ask(state: State): void {
  listHosts(state);
  listServices(state);
  answerFreshness(state);
  for (const service of state.services.values()) {
    serviceDetail(state, service);
    serviceTasks(state, service, true);
    placementInfo(state, service, null);
  }
  for (const kind of FILE_KINDS)
    for (const { version } of listStoredFiles(state, kind)) readFileContent(state, version);
}

test('an ordinary service is merged, placed and shown', () => {
  const id = SERVICES[0]!;
  const origin = HOSTS[0]!;
  const rows = Object.entries(SERVICE).map(([group, value], seq) => {
    const stamps = { hlc: hlcFromWall(WALL_MS) + 5, epoch: 1, seq: 50 + seq };
    return sign({
      kind: 'service',
      id,
      group,
      origin,
      ...stamps,
      body: encode({ writes: 1, value }),
    });
  });
  const { state } = hear(rows);
  expect(listServices(state).map(({ name }) => name)).toEqual(['web']);
  expect(state.local.work.size).toBeGreaterThan(0);
});

test('no row of a member makes a step or a query fail', async () => {
  await fc.assert(
    fc.property(memberRows, (rows) => void hear(rows)),
    { numRuns: RUNS },
  );
});

test('no specification of a service makes a step or a query fail', async () => {
  await fc.assert(
    fc.property(fc.tuple(serviceRows, memberRows), (rows) => void hear(rows.flat())),
    { numRuns: RUNS },
  );
});
