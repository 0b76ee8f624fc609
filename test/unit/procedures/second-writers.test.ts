/**
 * Neither a one-off command nor a project under a new name starts a second server on live files (rule D16).
 */
import { describe, expect, it } from 'vitest';
import type { OneOffOverrides } from '../../../protocol/base/contract/run.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { ALLOW_OTHER_WRITERS_LABEL, BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import { runFor } from '../../../sim/mesh/mesh.ts';
import { DATABASE, mounting } from '../mesh/control/system-folders.ts';
import { deploying, usersMesh } from '../mesh/users.ts';
import { ask } from './ask.ts';
import { newMesh } from './crm.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';

fakeMachine();

const ALLOWED = { Labels: { [ALLOW_OTHER_WRITERS_LABEL]: 'true' } };

function withContainer(spec: ServiceSpec, container: object): ServiceSpec {
  Object.assign(spec.TaskTemplate.ContainerSpec, container);
  return spec;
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
    withContainer(mounting('shop_app', ['uploads']), { Args: ['python', 'manage.py'] }),
  ];

  async function startShop() {
    const mesh = await newMesh(2);
    await mesh.deploy('shop', SERVICES);
    // Only the host of the database has its image.
    const copies = [
      {
        image: 'postgres:17',
        platform: 'linux/amd64',
        hasDigest: false,
        isDigestItsId: false,
        command: ['postgres'],
      },
    ];
    const { member } = mesh.bed.machines.get('h2')!;
    Object.assign(member, {
      images: { ...member.images, platforms: async () => ({ copies, emulated: [] }) },
    });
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
