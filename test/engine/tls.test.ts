/** An engine at `tcp://` with certificates of both sides, as `dockerd --tlsverify` wants them. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { dockerodeOptions } from '../../agent/drivers/engine/docker/client.ts';
import { connectDocker, type DockerTarget } from '../../agent/drivers/engine/docker/connection.ts';
import { dialDocker } from '../../agent/drivers/engine/docker/dial.ts';
import { readDockerCerts } from '../../agent/drivers/engine/docker/tls.ts';
import { readEngineUrl } from '../../agent/drivers/engine/url.ts';

const folder = mkdtempSync(join(tmpdir(), 'shoal-tls-'));
const asked: string[] = [];
let server: ReturnType<typeof createServer>;

function targetWith(env: NodeJS.ProcessEnv): DockerTarget {
  const address = readEngineUrl(`tcp://127.0.0.1:${(server.address() as AddressInfo).port}`, env);
  return address.kind === 'docker' ? address.target : expect.unreachable();
}

beforeAll(async () => {
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=engine -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', `${request} -keyout key.pem -out cert.pem`.split(' '), {
    cwd: folder,
    stdio: 'ignore',
  });
  copyFileSync(join(folder, 'cert.pem'), join(folder, 'ca.pem'));
  server = createServer({ ...readDockerCerts(folder), requestCert: true }, ({ url = '' }, response) => {
    asked.push(url);
    if (url.includes('moved')) response.writeHead(301, { Location: '/elsewhere' }).end();
    else response.writeHead(200, { 'Api-Version': '1.44' }).end('{"Id":"abc"}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
});

afterAll(() => {
  server.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

it('is reached with the certificates of DOCKER_CERT_PATH, and no password stands in a URL', async () => {
  const target = targetWith({ DOCKER_CERT_PATH: folder });
  const connection = connectDocker(target);
  const body = dockerodeOptions({ Env: ['PASSWORD=secret'] }, { name: 'web', platform: undefined });
  expect(await connection.call('create', 60_000, (docker) => docker.createContainer(body))).toMatchObject({
    id: 'abc',
  });
  await expect(
    connection.call('show', 60_000, (docker) => docker.getImage('moved').inspect()),
  ).rejects.toThrow();
  expect(asked).toEqual(['/_ping', '/v1.44/containers/create?name=web', '/v1.44/images/moved/json']);
  connection.close();
  const { socket, version } = await dialDocker(target)(AbortSignal.timeout(60_000));
  expect(version).toBe(44);
  socket.destroy();
});

it('is not reached without them, and a missing file is named', async () => {
  const plain = connectDocker(targetWith({}));
  await expect(plain.call('return its system info', 10_000, (docker) => docker.info())).rejects.toThrow();
  plain.close();
  expect(() => targetWith({ DOCKER_CERT_PATH: join(folder, 'none') })).toThrow(/none\/ca\.pem \(ENOENT\)/);
});
