/** The check for files that are no longer copied also protects a deployer. */

import { once } from 'node:events';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadCompose } from '../../cli/compose/load.ts';
import { API_PREFIX } from '../../protocol/base/contract/api.ts';
import { madeUpKey } from '../unit/made-up-key.ts';
import { createHost, endAll, type Host, on, startAgent } from './hosts.ts';
import { shoal } from './run.ts';
import { socketOfKey, usersFlags } from './user-socket.ts';

let host: Host;
let cwd: string;
let media: string;

beforeAll(async () => {
  host = await createHost('first');
  cwd = join(host.dir, 'shop');
  media = join(cwd, 'media');
  mkdirSync(media, { recursive: true });
  writeFileSync(join(media, 'logo'), 'logo');
});
afterAll(endAll);

function writeProject(front: object, written: string): void {
  const idle = { image: 'x', command: ['sleep', '1000'], stop_grace_period: '1s' };
  const services = { front: { ...idle, ...front }, app: { ...idle, volumes: [`${written}:/b`] } };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services, configs: { old: { content: 'x' } } }));
}

it('a deployer hears of missing files in a granted folder, and of nothing outside it', async () => {
  await startAgent(host, ['--socket', host.socket, ...usersFlags(host.dir)]);
  await on(host, 'init');
  const key = join(host.dir, 'key.pub');
  writeFileSync(key, madeUpKey(0));
  const rights = ['--role', 'deploy', '--stack', 'shop', '--mount', media];
  expect(await on(host, 'user', 'add', 'ci', key, ...rights)).toMatchObject({ code: 0 });
  const socketPath = await socketOfKey(host.dir, madeUpKey(0));
  writeProject({ configs: [{ source: 'old', target: '/a' }] }, './media');
  expect(await shoal(['deploy', '--detach'], { socket: host.socket, cwd })).toMatchObject({ code: 0 });

  writeProject({ volumes: ['./media:/a:ro'] }, './media');
  const { stack, services } = loadCompose({ cwd, env: {} });
  symlinkSync(cwd, join(media, 'link'));
  async function answerAbout(name: string): Promise<string> {
    const about = { written: 'FILE', isOfProject: true, inode: '' };
    const local = [
      { ...about, path: media, isFile: false },
      { ...about, path: `${media}/${name}`, isFile: true },
    ];
    const sent = request({
      socketPath,
      method: 'POST',
      path: `${API_PREFIX}/deploy/local-files`,
      agent: false,
    });
    const [response] = await once(sent.end(JSON.stringify({ stack, services, local })), 'response');
    return JSON.parse(await text(response)).error?.message ?? 'accepted';
  }
  expect(await answerAbout('logo')).toBe('accepted');
  expect(await answerAbout('missing')).toContain('first lacks FILE');
  for (const way of ['link', '..'])
    expect(await answerAbout(`${way}/compose.yaml`)).toBe(await answerAbout(`${way}/missing`));
});

it('a deploy is refused while a folder with `create_host_path: false` is missing', async () => {
  const own = await createHost('second');
  await startAgent(own, ['--socket', own.socket]);
  await on(own, 'init');
  const source = join(own.dir, 'disk');
  function deploy(create_host_path: boolean, mode: string) {
    const volumes = [{ type: 'bind', source, target: '/a', bind: { create_host_path } }];
    const services = { db: { image: 'x', volumes, deploy: { mode } } };
    writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services }));
    return shoal(['deploy', '--dry-run'], { socket: own.socket, cwd });
  }
  const modes = ['replicated', 'global'];
  for (const mode of modes) {
    const err = expect.stringContaining(`${source} does not exist on second`);
    expect(await deploy(false, mode)).toMatchObject({ code: 1, err });
    expect(await deploy(true, mode)).toMatchObject({ code: 0 });
  }
  mkdirSync(source);
  for (const mode of modes) expect(await deploy(false, mode)).toMatchObject({ code: 0 });
});
