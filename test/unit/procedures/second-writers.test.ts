/**
 * Neither a one-off command nor a project under a new name starts a second server on live files (rule D16).
 */
import { describe, expect, it } from 'vitest';
import type { OneOffOverrides } from '../../../protocol/base/contract/run.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  ALLOW_OTHER_WRITERS_LABEL,
  BUILT_IMAGE_ID_LABEL,
  JOINED_SERVICES_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { runFor, stateOf, command as tell } from '../../../sim/mesh/mesh.ts';
import { DATABASE, mounting } from '../mesh/control/system-folders.ts';
import { deploying, usersMesh } from '../mesh/users.ts';
import { ask } from './ask.ts';
import { newMesh } from './crm.ts';
import { runningOn } from './fakes/engine.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';

fakeMachine();

const ALLOWED = { Labels: { [ALLOW_OTHER_WRITERS_LABEL]: 'true' } };

function withContainer(spec: ServiceSpec, container: object): ServiceSpec {
  Object.assign(spec.TaskTemplate.ContainerSpec, container);
  return spec;
}

function withImageCommand(member: { images: object }): void {
  const copy = { platform: 'linux/amd64', hasDigest: false, isDigestItsId: false, command: ['postgres'] };
  const platforms = async (images: string[]) => ({
    copies: images.map((image) => ({ ...copy, image })),
    emulated: [],
  });
  member.images = { ...member.images, platforms };
}

describe('a one-off command', () => {
  const database = (name = 'shop_db', settings = {}, mount = `data:${DATABASE}`) =>
    mounting(name, [mount], { image: 'postgres:17', ...settings });
  const idle = { replicas: 0 };
  const SERVICES = [
    withContainer(database('shop_db', { host: 'h2' }), { Args: ['start-db', '--fast'] }),
    withContainer(database('shop_dump', idle), { Args: ['pg_basebackup'] }),
    database('shop_twin', idle),
    database('shop_tool', { ...idle, image: 'pgbackrest:2' }),
    database('shop_reader', idle, 'data:ro'),
    database('shop_resting', idle, `resting:${DATABASE}`),
    database('shop_allowed', ALLOWED, `allowed:${DATABASE}`),
    withContainer(mounting('shop_borrower', [], { image: 'postgres:17', ...idle }), {
      Labels: { [JOINED_SERVICES_LABEL]: 'volumes=shop_db' },
    }),
    withContainer(mounting('shop_app', ['uploads']), { Args: ['python', 'manage.py'] }),
  ];

  async function startShop() {
    const mesh = await newMesh(2);
    await mesh.deploy('shop', SERVICES);
    // Only the host of the database has its image.
    withImageCommand(mesh.bed.machines.get('h2')!.member);
    return async (service: string, settings: OneOffOverrides = {}) => {
      const before = mesh.started.length;
      const body = { service, ...settings };
      const asked = ask(mesh.bed.machines.get('h1')!, { route: 'POST /run', body });
      await play(mesh.bed, 20_000, () => asked.end() || mesh.started.length > before);
      const outcome = { isStarted: mesh.started.length > before, said: asked.said.join() };
      asked.cancel?.();
      await play(mesh.bed, 20_000, asked.end);
      return outcome;
    };
  }

  it('is refused at once if it would be a second database', async () => {
    const run = await startShop();
    const commands = [[], ['-c', 'fsync=off'], ['start-db', '--fast', '-v'], ['postgres', '--single']];
    const cases: [string, OneOffOverrides][] = [
      ...commands.map((command): [string, OneOffOverrides] => ['shop_db', { command }]),
      ['shop_db', { entrypoint: ['postgres'] }],
      ['shop_twin', {}],
      ['shop_borrower', {}],
    ];
    for (const [service, settings] of cases)
      expect(await run(service, settings), JSON.stringify(settings)).toEqual({
        isStarted: false,
        said: expect.stringMatching(/second server on data.*shoal exec shop_db.*shoal stop shop_db/),
      });
  });

  it('still runs clients, helpers, migrations, and a database that has no task', async () => {
    const run = await startShop();
    const cases: [string, OneOffOverrides][] = [
      ['shop_db', { command: ['psql', '-h', 'db'] }],
      ['shop_db', { command: ['start-db', '--help'] }],
      ['shop_db', { entrypoint: ['sh'] }],
      ['shop_db', { entrypoint: ['psql'], command: ['-h', 'db'] }],
      ['shop_app', { command: ['python', 'manage.py', 'migrate'] }],
      ...['dump', 'tool', 'reader', 'resting', 'allowed'].map((name): [string, OneOffOverrides] => [
        `shop_${name}`,
        {},
      ]),
    ];
    for (const [service, settings] of cases)
      expect(await run(service, settings), `${service} ${JSON.stringify(settings)}`).toEqual({
        isStarted: true,
        said: expect.not.stringContaining('second'),
      });
  });

  it('gets a warning without a command, if its service writes other data', async () => {
    const run = await startShop();
    const said = expect.stringMatching(/second copy of shop_app.*uploads/);
    expect(await run('shop_app')).toEqual({ isStarted: true, said });
  });
});

describe('a stopped database', () => {
  const db = mounting('shop_db', [`data:${DATABASE}`], { image: 'postgres:17' });
  const dump = mounting('shop_dump', [`data:${DATABASE}`], { image: 'postgres:17', replicas: 0 });

  /** Stops the database, runs a command, and starts the database again. */
  async function startBeside(service: string, command: string[]) {
    const mesh = await newMesh(1);
    await mesh.deploy('shop', [db, withContainer(dump, { Args: ['pg_dumpall'] })]);
    const machine = mesh.bed.machines.get('h1')!;
    withImageCommand(machine.member);
    const give = async (order: Command) => {
      tell(mesh.bed.mesh, machine.host, order);
      await play(mesh.bed, 15_000);
    };
    async function run() {
      const asked = ask(machine, { route: 'POST /run', body: { service, command } });
      await play(mesh.bed, 5_000);
      return asked;
    }
    await give({ command: 'stop', names: ['shop_db'] });
    const asked = await run();
    const again = await run();
    await give({ command: 'start', names: ['shop_db'] });
    const isUp = () => runningOn(machine.docker).some(({ seen }) => seen.name.startsWith('shop_db.'));
    const wasUp = isUp();
    for (const one of [asked, again]) one.cancel?.();
    await play(mesh.bed, 60_000, () => asked.end() && again.end() && isUp());
    return { wasUp, isUp: isUp(), isRepeatRefused: again.said.join().includes('second server') };
  }

  it.each([[[]], [['postgres', '--single']]])(
    'waits while the command %j runs its server',
    async (command) => {
      expect(await startBeside('shop_db', command)).toEqual({
        wasUp: false,
        isUp: true,
        isRepeatRefused: true,
      });
    },
  );

  it('reports a forgotten command that keeps it waiting, and starts after the printed fix', async () => {
    const mesh = await newMesh(1);
    await mesh.deploy('shop', [db]);
    const machine = mesh.bed.machines.get('h1')!;
    const problems = () => listProblems(stateOf(machine.host));
    withImageCommand(machine.member);
    tell(mesh.bed.mesh, machine.host, { command: 'stop', names: ['shop_db'] });
    await play(mesh.bed, 15_000);
    const asked = ask(machine, { route: 'POST /run', body: { service: 'shop_db' } });
    await play(mesh.bed, 5_000);
    tell(mesh.bed.mesh, machine.host, { command: 'start', names: ['shop_db'] });
    await play(mesh.bed, 70_000);
    expect(problems()).toMatchObject([{ kind: 'tasks-missing', severity: 'critical' }]);
    const [, command] = /shoal service rm ([\w-]+)/.exec(problems()[0]!.cause ?? '')!;
    tell(mesh.bed.mesh, machine.host, { command: 'removeServices', services: [command!] });
    await play(mesh.bed, 40_000, () => asked.end() && problems().length === 0);
    expect(problems()).toEqual([]);
  });

  it('waits for such a command of its file when it is first deployed', async () => {
    const mesh = await newMesh(1);
    const machine = mesh.bed.machines.get('h1')!;
    withImageCommand(machine.member);
    const body = { service: 'shop_db', fromFile: { stack: 'shop', spec: db } };
    const asked = ask(machine, { route: 'POST /run', body });
    await play(mesh.bed, 5_000);
    await mesh.deploy('shop', [db]);
    expect(runningOn(machine.docker).map(({ seen }) => seen.name)).toEqual([
      expect.stringContaining('-run-'),
    ]);
    asked.cancel?.();
    await play(mesh.bed, 20_000, asked.end);
  });

  it.each([
    ['a tool', 'shop_tool', false],
    ['the database', 'shop_db', true],
  ])('two commands of %s beside a running sidecar', async (_, service, isRefused) => {
    const mesh = await newMesh(1);
    const beside = (name: string, replicas: number) =>
      mounting(name, [`data:${DATABASE}`], { image: `${name}:1`, replicas });
    await mesh.deploy('shop', [db, beside('shop_sidecar', 1), beside('shop_tool', 0)]);
    const machine = mesh.bed.machines.get('h1')!;
    withImageCommand(machine.member);
    if (isRefused) tell(mesh.bed.mesh, machine.host, { command: 'stop', names: ['shop_db'] });
    const runs: ReturnType<typeof ask>[] = [];
    for (const _ of [1, 2]) {
      await play(mesh.bed, 15_000);
      runs.push(ask(machine, { route: 'POST /run', body: { service } }));
    }
    await play(mesh.bed, 5_000);
    const commands = runningOn(machine.docker).filter(({ seen }) => seen.name.includes('-run-'));
    for (const one of runs) one.cancel?.();
    await play(mesh.bed, 60_000, () => runs.every((one) => one.end()));
    expect(commands).toHaveLength(isRefused ? 1 : 2);
  });

  it.each([
    ['shop_db', ['psql', '-h', 'db']],
    ['shop_dump', []],
  ])('starts beside the client %s %j', async (service, command) => {
    expect(await startBeside(service, command)).toMatchObject({ wasUp: true });
  });
});

describe('a built service of another stack', () => {
  const built = (name: string, mount = '/srv/blog/data', settings = {}): ServiceSpec =>
    withContainer(mounting(name, [mount], { image: `${name}:1`, ...settings }), {
      Labels: { [BUILT_IMAGE_ID_LABEL]: 'sha256:1' },
    });

  function withBlog(mount?: string) {
    const users = usersMesh(1);
    expect(users.tell(deploying('blog', [built('blog_db', mount)]))).toBe('');
    runFor(users.mesh, 10_000);
    return users;
  }

  it.each(['/srv/blog/data', 'files'])('with the same key may not write %s too', (mount) => {
    const { tell, held } = withBlog(mount);
    expect(tell(deploying('journal', [built('journal_db', mount)]))).toMatch(
      /blog_db.*shoal stack rm blog.*allow_other_writers/,
    );
    expect(held('journal_db')).toBeUndefined();
  });

  it.each([
    ['has another key', built('journal_indexer')],
    ['only reads', built('journal_db', '/srv/blog/data:ro')],
    ['has a folder of its own', built('journal_db', '/srv/journal/data')],
    ['is not built', mounting('journal_db', ['/srv/blog/data'])],
  ])('is accepted if it %s', (_, service) => {
    expect(withBlog().tell(deploying('journal', [service]))).toBe('');
  });

  it('is accepted if it allows other writers, and both can be deployed again', () => {
    const { tell, mesh } = withBlog();
    expect(tell(deploying('journal', [built('journal_db', undefined, ALLOWED)]))).toBe('');
    runFor(mesh, 10_000);
    expect(tell(deploying('blog', [built('blog_db', undefined, { image: 'blog_db:2' })]))).toBe('');
  });

  it('is accepted once the old stack is stopped', () => {
    const { tell, mesh } = withBlog();
    tell({ command: 'stop', names: ['blog'] });
    runFor(mesh, 10_000);
    expect(tell(deploying('journal', [built('journal_db')]))).toBe('');
  });
});
