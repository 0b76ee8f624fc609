// The errors of test/cli/errors.test.ts that need Docker, as users read them, while everything else continues.
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

const service = (image: string, port = ''): string =>
  `{ image: "${image}", ports: [${port}], deploy: { replicas: 1 } }`;

/** A registry that answers requests for manifests, and has none. */
const EMPTY_REGISTRY = `
const unknown = '{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}';
const json = { 'Content-Type': 'application/json' };
const answer = ({ url }, to) => url === '/v2/' ? to.end('{}') : to.writeHead(404, json).end(unknown);
require('node:http').createServer(answer).listen(5999, '127.0.0.1');
`;

describe.skipIf(!ready.ok)('errors on two hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-errors', 2);
    for (const { index } of bed.hosts()) {
      const script = `setsid node -e "$0" > /dev/null 2>&1 < /dev/null &`;
      ok(await bed.exec(index, ['sh', '-c', script, EMPTY_REGISTRY]));
      ok(await bed.docker(index, 'run', '-d', '--name', 'foreign', '-p', '8081:80', 'shoal/web:test'));
    }
  });

  beforeEach(() => restore(bed));

  afterAll(() => bed?.down());

  const stderrOf = async (index: number, ...args: string[]): Promise<string> =>
    (await scene.cli(bed.host(index), ...args)).err;

  const once = (text: string): string => text.replace(/ \(\d+ tries\)/, '');

  /** Returns the reason of the only task, without the name of the host that reported it last, since both try, and how often. */
  const reason = async (name: string): Promise<string> => {
    const tasks = await scene.tasksAt(bed.host(2));
    return once(tasks.find((task) => task.service === name)?.message ?? '').replace(/^h[12]: /, '');
  };
  const says = async (name: string, line: string): Promise<void> => {
    await until(`${name}: ${line}`, scene.HEAL_MS, async () => (await reason(name)) === line).catch(
      async () => expect(await reason(name)).toBe(line),
    );
    // The same host may hear of it a moment later.
    expect(once((await scene.cli(bed.host(2), 'why', name)).out.split('\n')[0] ?? '')).toContain(line);
  };

  it('a bad image, or a port that another program has, gives its reason in ps and why, and the others run', async () => {
    const image = '127.0.0.1:5999/nginx:nope';
    const services = `{ good: ${service('shoal/web:test')}, image: ${service(image)}, port: ${service('shoal/web:test', '{ target: 80, published: 8081, mode: host }')} }`;
    await bed.exec(1, ['shoal', 'deploy', '-d', '-f', '-', 'bad'], { input: `services: ${services}` });
    await says('bad_image', 'image cannot be pulled: manifest unknown');
    await says('bad_port', 'start failed: port 8081/tcp is taken by container foreign');
    await until('the good one runs', scene.HEAL_MS, async () =>
      (await scene.tasksAt(bed.host(1))).some(
        (task) => task.service === 'bad_good' && task.state === 'running',
      ),
    );
  });

  it('an engine that hangs is reported by both agents until it continues', async () => {
    const engine = bed.enginePid(2);
    process.kill(engine, 'SIGSTOP');
    try {
      const own = 'warning: container engine: the engine did not answer a ping in 10 s\n';
      await until(own, scene.HEAL_MS, async () => (await stderrOf(2, 'ps')) === own);
      const other = 'warning: the container engine of h2 does not answer\n';
      await until(other, scene.HEAL_MS, async () => (await stderrOf(1, 'ps')) === other);
    } finally {
      process.kill(engine, 'SIGCONT');
    }
    await until('nothing is wrong any more', scene.HEAL_MS, async () => (await stderrOf(1, 'ps')) === '');
  });

  it('an engine that is gone is reported by its agent, which works again when it is back', async () => {
    await bed.stopEngine(2, 'SIGKILL');
    const url = `unix://${bed.host(2).dockerSocket}`;
    const gone = `warning: container engine: no container engine at ${url}: connection refused (is Docker running?)\n`;
    await until(gone, scene.HEAL_MS, async () => (await stderrOf(2, 'ps')) === gone);
    await bed.startEngine(2);
    await until('nothing is wrong any more', scene.HEAL_MS, async () => (await stderrOf(2, 'ps')) === '');
    const services = `{ good: ${service('shoal/web:test')} }`;
    ok(await bed.exec(2, ['shoal', 'deploy', '-f', '-', 'good'], { input: `services: ${services}` }));
  });

  it('on a host in Swarm mode the agent names the program that has its port', async () => {
    await bed.stopAgent(2);
    onTestFinished(async () => void ok(await bed.docker(2, 'swarm', 'leave', '--force')));
    ok(await bed.docker(2, 'swarm', 'init', '--advertise-addr', bed.host(2).address));
    const flags = ['--engine', 'none', '--http', 'none', '--dns', 'none'];
    expect(await bed.exec(2, ['shoal', 'agent', ...flags])).toEqual({
      code: 1,
      stdout: '',
      stderr:
        "shoal agent: --listen 0.0.0.0:7946: TCP port 7946 is taken by Docker's Swarm mode: give another port, such as 0.0.0.0:7950, or end it by `docker swarm leave`\n",
    });
  });
});
