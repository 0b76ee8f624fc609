// The labels of workers and the secrets that they get, through an upgrade from release 0.2 (rule S3).
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { LEVEL } from '../../../protocol/membership/level.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, ok, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { run } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { PACK_MS, prepareRelease, shoalOf, startReleasedAgent } from '../upgrade/released.ts';
import { makeLaptop, makeServer, withoutSshd } from '../upgrade/ssh-hosts.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: the labels of workers, because ${ready.why}`);

const [OPERATOR, WORKER] = [1, 2];

const stack = (secret: string, constraint: string): string => `
services:
  web:
    image: shoal/web:test
    stop_grace_period: 1s
    secrets: [${secret}]
    deploy: { placement: { constraints: ["${constraint}"] } }
secrets: { ${secret}: { external: true } }
`;
const labelled = (...labels: string[]) => ({ extraFlags: labels.flatMap((label) => ['--label', label]) });

describe.skipIf(!ready.ok)('a worker with labels of its own', () => {
  let bed: Bed;
  let program = shoalOf();

  const shoal = (args: string[], input = '') => bed.exec(OPERATOR, [program, ...args], { input });
  const deploy = async (name: string, constraint: string, ...more: string[]) => {
    ok(await shoal(['secret', 'set', name, '-'], `of ${name}`));
    return shoal(['deploy', ...more, '-f', '-', name], stack(name, constraint));
  };
  const inTask = async (name: string) => {
    const [task] = await running(bed, `${name}_web`);
    return task && ok(await bed.docker(WORKER, 'exec', task.id, 'cat', `/run/secrets/${name}`));
  };
  const waitFor = (look: () => Promise<unknown>) =>
    expect.poll(look, { interval: 500, timeout: scene.HEAL_MS });

  beforeAll(async () => {
    bed = await raiseBed({ name: `workers-${process.pid}`, hosts: 2 });
    await prepareImages(bed);
    await Promise.all([
      startReleasedAgent(bed, OPERATOR),
      startReleasedAgent(bed, WORKER, labelled('vault=yes')),
    ]);
    ok(await shoal(['init']));
    ok(await bed.exec(WORKER, [shoalOf(), 'join', ok(await shoal(['invite', '--role', 'worker']))]));
  });

  afterAll(() => bed?.down());

  it('keeps its container at the upgrade, and gets the next version of its secret', async () => {
    ok(await deploy('vault', 'node.labels.vault==yes', '--timeout', '120s'));
    const [before] = await running(bed, 'vault_web');
    await bed.stopAgent(OPERATOR);
    await bed.startAgent(OPERATOR);
    program = 'shoal';
    await scene.untilAllAlive(bed);
    await bed.stopAgent(WORKER);
    await bed.startAgent(WORKER, labelled('vault=yes'));
    await scene.untilAllAlive(bed);
    await waitFor(
      async () => JSON.parse(ok(await shoal(['host', 'inspect', '--json', 'h2']))).data,
    ).toMatchObject({
      level: LEVEL,
      unconfirmed: [],
    });
    ok(
      await shoal(
        ['deploy', '--timeout', '60s', '-f', '-', 'vault'],
        stack('vault', 'node.labels.vault==yes'),
      ),
    );
    expect((await running(bed, 'vault_web')).map(({ id }) => id)).toEqual([before?.id]);
    expect(await inTask('vault')).toBe('of vault');
    ok(await shoal(['secret', 'set', 'vault', '-'], 'second'));
    await waitFor(() => inTask('vault')).toBe('second');
  });

  it('gets no secret by a later label, until an operator runs the command that the deploy names', async () => {
    await bed.stopAgent(WORKER);
    await bed.startAgent(WORKER, labelled('vault=yes', 'bank=yes'));
    await waitFor(async () => ok(await shoal(['host', 'inspect', 'h2']))).toContain('bank');
    await scene.untilAllAlive(bed);
    const advice = 'run `shoal host label h2 bank=yes`';
    const { code, stderr } = await deploy('bank', 'node.labels.bank==yes', '--timeout', '6s');
    expect([code, stderr]).toEqual([1, expect.stringContaining(advice)]);
    for (const args of [['ps'], ['why', 'bank_web']]) expect(ok(await shoal(args))).toContain(advice);
    expect(await inTask('bank')).toBeUndefined();
    ok(await shoal(['host', 'label', 'h2', 'bank=yes']));
    await waitFor(() => inTask('bank')).toBe('of bank');
  });

  it('is not promoted, and the last manager is not demoted', async () => {
    const said = async (...args: string[]) => (await dockerAt(bed.host(OPERATOR), ['node', ...args])).stderr;
    expect(await said('demote', 'h1')).toContain('is the last manager');
    expect(await said('promote', 'h2')).toContain('join with the token for managers');
  });

  it('`hosts`, `doctor` and an event say that a demoted host keeps its rights', async () => {
    ok(await shoal(['host', 'label', 'h1', 'shoal.role=worker']));
    for (const command of ['hosts', 'doctor', 'events']) {
      const { stdout, stderr } = await shoal([command]);
      expect(stdout + stderr).toMatch(
        /h1 (is|was) demoted, but keeps the rights .*shoal host remove --force h1/,
      );
    }
  });
});

it.skipIf(!ready.ok || withoutSshd !== undefined)(
  '`host add` confirms the name and labels of a worker',
  async () => {
    const bed = await raiseBed({ name: `add-worker-${process.pid}`, hosts: 2 });
    onTestFinished(() => bed.down());
    await prepareImages(bed);
    const laptop = await makeLaptop(join(bed.host(OPERATOR).dir, '../laptop'));
    await Promise.all(bed.hosts().map((host) => makeServer(bed, host, laptop)));
    const shoal = async (args: string[], input = '') =>
      ok(await run([join(REPO, 'cli/shoal'), ...args], { timeoutMs: PACK_MS, env: laptop.env, input }));
    const add = async (index: number, ...more: string[]): Promise<string[]> =>
      JSON.parse(await shoal(['host', 'add', '--json', `ubuntu@${bed.host(index).address}`, ...more])).data
        .changes;
    const addWorker = () => add(WORKER, '--role', 'worker', '--label', 'vault=yes');
    await add(OPERATOR);
    expect(await addWorker()).toContain('confirmed');
    expect(await addWorker()).toEqual([]);
    for (const [name, constraint] of Object.entries({
      vault: 'node.labels.vault==yes',
      bank: 'node.hostname==h2',
    })) {
      await shoal(['secret', 'set', name, '-'], name);
      await shoal(['deploy', '--timeout', '120s', '-f', '-', name], stack(name, constraint));
      expect(await running(bed, `${name}_web`)).toMatchObject([{ host: WORKER }]);
    }
  },
);
