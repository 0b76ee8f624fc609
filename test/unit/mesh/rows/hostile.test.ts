import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { encode } from '../../../../protocol/base/wire/codec.ts';
import { CLAIM_PHASE } from '../../../../protocol/rows/records/claim.ts';
import type { Row } from '../../../../protocol/rows/records/row.ts';
import { signRow } from '../../../../protocol/rows/records/sign.ts';
import { createCrypto, MESH } from '../../../../sim/machine/crypto.ts';
import { type Host, killAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { readyMesh, starts } from '../scenario.ts';

/** Makes a row that no honest agent would write, signed by h1. */
const signed = (liar: Host, row: Pick<Row, 'kind' | 'id' | 'group'>, seq: number, body: unknown): Row =>
  signRow(createCrypto('h1'), MESH, { ...row, origin: liar.id, hlc: 0, epoch: 1, seq, body: encode(body) });

function tell(mesh: Mesh, rows: Row[]): void {
  const [liar, ...others] = mesh.hosts;
  for (const host of others) {
    const message = { type: 'rows', how: 'repair', rows } as const;
    host.agent?.loop.post({ kind: 'message', from: liar!.id, message });
  }
  runFor(mesh, 10_000);
}

function expectNoFailedStep(mesh: Mesh): void {
  for (const host of mesh.hosts) {
    expect(host.agent?.process.logs.filter(({ level }) => level === 'error') ?? []).toEqual([]);
  }
}

const claim = (over: object): object => ({
  ...{
    run: CLAIM_PHASE.healthy,
    ran: true,
    finished: false,
    term: 0,
    score: 0,
    boot: 'none',
    engineStart: '',
  },
  ...{ memoryBytes: 0, nanoCpus: 0, image: 'x', container: 'x', containerId: 'x', address: null, ports: [] },
  ...{ since: 0, note: '' },
  ...over,
});

it('an accusation with a future incarnation does not count, and does not raise the incarnation', () => {
  const mesh = readyMesh(2);
  const [liar, victim] = mesh.hosts;
  const body = { incarnation: Number.MAX_SAFE_INTEGER, says: 'unreachable', silentMs: 60_000 };
  const before = stateOf(victim!).membership.incarnation;
  tell(mesh, [signed(liar!, { kind: 'alert', id: victim!.id, group: 'verdict' }, 90_000, body)]);
  expect(stateOf(victim!).membership.incarnation).toBe(before);
  expectNoFailedStep(mesh);
});

it("a lost host's claim with the highest possible term makes no step fail", () => {
  const mesh = readyMesh(3);
  const [liar, other] = mesh.hosts;
  killAgent(liar!);
  runFor(mesh, 12_000);
  deploy(mesh, other!, serviceSpec('web', 2));
  const [service] = stateOf(other!).services.values();
  const { id, generation } = service!;
  const lies = [2 ** 40, Number.MAX_SAFE_INTEGER].map((term, seq) =>
    signed(liar!, { kind: 'claim', id: `${id}.${seq + 3}`, group: generation }, 90_000, claim({ term })),
  );
  tell(mesh, lies);
  commandOk(mesh, other!, { command: 'scale', service: 'web', replicas: 4 });
  runFor(mesh, 15_000);
  expect(stateOf(other!).table.kinds.get('claim')?.has(`${id}.3`)).toBe(true);
  expectNoFailedStep(mesh);
});

it("a lost host's claim with the highest number of restarts makes no step fail", () => {
  const mesh = readyMesh(3, { image: () => ({ exitMs: 1_000, exitCode: 3 }) });
  const [liar, other] = mesh.hosts;
  killAgent(liar!);
  runFor(mesh, 12_000);
  deploy(mesh, other!, serviceSpec('web', 0));
  const [service] = stateOf(other!).services.values();
  const { id, generation } = service!;
  const lies = [2 ** 40, Number.MAX_SAFE_INTEGER].map((attempts, at) =>
    signed(liar!, { kind: 'claim', id: `${id}.${at + 1}`, group: generation }, 90_000, claim({ attempts })),
  );
  tell(mesh, lies);
  commandOk(mesh, other!, { command: 'scale', service: 'web', replicas: 2 });
  runFor(mesh, 10_000);
  expect(starts(mesh)).toBeGreaterThan(2);
  expectNoFailedStep(mesh);
});

it('a host that claims thousands of slots does not stop others from running tasks', () => {
  const mesh = readyMesh(3);
  const [liar, other] = mesh.hosts;
  const { boot, engineStart } = {
    boot: stateOf(liar!).facts.boot,
    engineStart: stateOf(liar!).local.engine!.startId,
  };
  const rows = Array.from({ length: 1_100 }, (_, i) =>
    signed(
      liar!,
      { kind: 'claim', id: `nowhere.${i}`, group: 'g' },
      90_000 + i,
      claim({ boot, engineStart }),
    ),
  );
  tell(mesh, rows);
  deploy(mesh, other!, serviceSpec('web', 3));
  runFor(mesh, 10_000);
  expect(starts(mesh)).toBe(3);
  expectNoFailedStep(mesh);
});

/** small limits, so that the test need not sign tens of thousands of rows */
const TIGHT = { originBytesAtOnce: 100_000, originBytesPerSecond: 2_000, maxOriginRows: 600 };

const claimsOf = (mesh: Mesh, seq: number, count: number): Row[] =>
  Array.from({ length: count }, (_, i) =>
    signed(mesh.hosts[0]!, { kind: 'claim', id: `nowhere.${seq + i}`, group: 'g' }, seq + i, claim({})),
  );

const heldOf = (mesh: Mesh, at: number): number =>
  stateOf(mesh.hosts[at]!).table.byOrigin.get(mesh.hosts[0]!.id)?.size ?? 0;

const warnings = (mesh: Mesh, at: number): string[] =>
  (mesh.hosts[at]?.agent?.process.logs ?? []).filter(({ level }) => level === 'warn').map(({ text }) => text);

it('a member that floods valid rows is limited by rate and number and named in the log, while the mesh works on', () => {
  const mesh = readyMesh(3, { tunables: TIGHT });
  const [liar, other] = mesh.hosts;
  // Stop the agent: it would take these rows for its own of an earlier epoch.
  killAgent(liar!);
  tell(mesh, claimsOf(mesh, 90_000, 1_000));
  const first = heldOf(mesh, 1);
  expect(first).toBeGreaterThan(50);
  expect(first).toBeLessThan(500);
  expect(warnings(mesh, 1).join()).toContain('is writing far more records than any host needs');
  deploy(mesh, other!, serviceSpec('web', 3));
  runFor(mesh, 10_000);
  expect(starts(mesh)).toBe(3);
  for (let i = 0; i < 20; i++) tell(mesh, claimsOf(mesh, 100_000 + i * 100, 100));
  expect(heldOf(mesh, 1)).toBe(TIGHT.maxOriginRows);
  expect(warnings(mesh, 1).join()).toContain('has reached its limit of stored records');
  commandOk(mesh, other!, { command: 'scale', service: 'web', replicas: 5 });
  runFor(mesh, 10_000);
  expect(starts(mesh)).toBe(5);
  expectNoFailedStep(mesh);
});

it('rows from a member that forwards forged ones are ignored for a while, but not those of the host that it names', () => {
  const mesh = readyMesh(3);
  const [liar, victim, other] = mesh.hosts;
  const forged = Array.from({ length: 2_000 }, (_, i) => ({
    ...signed(victim!, { kind: 'claim', id: `nowhere.${i}`, group: 'g' }, 90_000 + i, claim({})),
    origin: victim!.id,
  }));
  const before = stateOf(other!).gossip.counters.badSignature;
  tell(mesh, forged);
  const looked = stateOf(other!).gossip.counters.badSignature - before;
  expect(looked).toBeGreaterThan(100);
  expect(looked).toBeLessThan(500);
  expect(warnings(mesh, 2).join()).toContain('is sending forged records');
  deploy(mesh, victim!, serviceSpec('web', 3));
  runFor(mesh, 10_000);
  expect(starts(mesh)).toBe(3);
  expect(liar).toBeDefined();
  expectNoFailedStep(mesh);
});

it('expensive questions of repair are answered only a limited number of times', () => {
  const mesh = readyMesh(2);
  const [sender, asked] = mesh.hosts;
  const buckets = new Uint32Array(512).fill(7);
  const before = mesh.net.sent.get('held') ?? 0;
  for (let i = 0; i < 2_000; i++)
    asked!.agent!.loop.post({ kind: 'message', from: sender!.id, message: { type: 'buckets', buckets } });
  runFor(mesh, 1_000);
  const answers = (mesh.net.sent.get('held') ?? 0) - before;
  expect(answers).toBeGreaterThan(10);
  expect(answers).toBeLessThan(130);
});

it('a specification with a host name that is no text makes no command fail', () => {
  const mesh = readyMesh(2);
  const [liar, other] = mesh.hosts;
  deploy(mesh, liar!, serviceSpec('web', 1));
  const { id } = [...stateOf(liar!).services.values()][0]!;
  const body = encode({ writes: 9, value: { ContainerSpec: { Image: 'web:2', Hostname: 5 } } });
  const about = { kind: 'service', id, group: 'TaskTemplate', origin: liar!.id, epoch: 1, seq: 90_000 };
  const hlc = stateOf(liar!).meta.hlc + 1;
  tell(mesh, [signRow(createCrypto('h1'), MESH, { ...about, hlc, body })]);
  commandOk(mesh, other!, { command: 'update', service: 'web', change: { envAdd: ['A=1'] } });
  expectNoFailedStep(mesh);
});

it('a service that has gone back as often as a row can say still goes back', () => {
  const mesh = readyMesh(2, { image: (name) => (name === 'web:2' ? { exitMs: 500, exitCode: 1 } : {}) });
  const [liar, other] = mesh.hosts;
  const web = (Image: string): ServiceSpec =>
    serviceSpec('web', 1, {
      TaskTemplate: { ContainerSpec: { Image } },
      UpdateConfig: { FailureAction: 'rollback' },
    });
  deploy(mesh, liar!, web('web:1'));
  const { id } = [...stateOf(liar!).services.values()][0]!;
  const back = { from: 'a', to: 'b', why: '', times: 2 ** 30, at: 0 };
  const body = { generation: '', slots: [], floor: '', back };
  tell(mesh, [signed(liar!, { kind: 'rollout', id, group: 'update' }, 90_000, body)]);
  deploy(mesh, other!, web('web:2'));
  runUntilTrue(mesh, 60_000, () => stateOf(other!).services.get(id)?.back !== undefined);
  expectNoFailedStep(mesh);
});
