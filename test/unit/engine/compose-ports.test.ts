/** The undo of `--replace-compose` starts a container only once its ports are free (rule D17). */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it } from 'vitest';
import { expectPortsFree } from '../../../agent/data/replace-compose/containers.ts';
import type { DockerApi } from '../../../agent/drivers/engine/docker/connection.ts';

it('waits only for a socket that is in the way of a stopped container', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const HostPort = String((server.address() as AddressInfo).port);
  function check(HostIp: string, Running = false): Promise<void> {
    const shown = { State: { Running }, HostConfig: { PortBindings: { '80/tcp': [{ HostIp, HostPort }] } } };
    return expectPortsFree({ call: async () => shown } as unknown as DockerApi, { id: 'abc' });
  }
  for (const address of ['', '127.0.0.1'])
    await expect(check(address)).rejects.toThrow(`port ${HostPort}/tcp is taken`);
  await check('127.0.0.2');
  await check('', true);
  await once(server.close(), 'close');
  await check('');
});
