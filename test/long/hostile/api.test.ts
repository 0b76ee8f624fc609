/** The API's socket while clients never finish their requests or never read the answers. */
import { request } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_PREFIX } from '../../../protocol/base/contract/api.ts';
import { EXEC_PROTOCOL } from '../../../protocol/base/formats/exec-frames.ts';
import { type Bed, endAll, expectUnharmed, startBed, under } from '../../hostile/bed.ts';
import { crowd } from '../../hostile/crowd.ts';

let bed: Bed;
beforeAll(async () => {
  bed = await startBed('api');
});
afterAll(endAll);

const head = (line: string, ...fields: string[]): string =>
  [`${line.replace(' /', ` ${API_PREFIX}/`)} HTTP/1.1`, 'host: agent', ...fields, '', ''].join('\r\n');
const upgrade = ['connection: upgrade', `upgrade: ${EXEC_PROTOCOL}`];

// The socket takes 512 connections and 256 streams.
it.each([
  ['send nothing', 2_000, ''],
  ['never end their headers', 1_000, 'GET /shoal/v1/ping HTTP/1.1\r\nhost: agent\r\nx-slow: '],
  ['never end their bodies', 1_000, `${head('POST /deploy', 'content-length: 4000000')}{"services":[`],
  ['never name the command', 1_000, `${head('POST /exec', 'content-length: 4000000', ...upgrade)}{"target":`],
  ['send something other than HTTP', 1_000, '\u0000\u0001\u0016\u0003 garbage\r\n\r\n'],
])('connections that %s keep no command waiting', async (_, count, words) => {
  const watched = await under(bed, async (served) => {
    const all = await crowd({ path: bed.victim.host.socket }, count, (socket) => socket.write(words));
    await served();
    all.end();
  });
  await expectUnharmed(bed, watched);
});

it('readers of events that never read are refused above a limit', async () => {
  const watched = await under(bed, async (served) => {
    const all = await crowd(
      { path: bed.victim.host.socket },
      1_000,
      (socket) => socket.write(head('GET /events?follow=true&sinceMs=0')),
      false,
    );
    await served();
    all.end();
  });
  await expectUnharmed(bed, watched);
});

it('a body without end is refused', async () => {
  const piece = Buffer.alloc(64 * 1024, ' ');
  const endless = (): Promise<number> =>
    new Promise((resolve) => {
      const asked = request({
        socketPath: bed.victim.host.socket,
        path: `${API_PREFIX}/deploy`,
        method: 'POST',
      });
      asked.on('response', (response) => resolve(response.resume().statusCode ?? 0));
      asked.on('error', () => resolve(-1));
      const more = (): void => {
        while (!asked.destroyed && asked.write(piece));
      };
      asked.on('drain', more);
      more();
    });
  const watched = await under(bed, async () => {
    const statuses = await Promise.all(Array.from({ length: 3 }, endless));
    expect(statuses.every((status) => status === 400 || status === -1)).toBe(true);
  });
  await expectUnharmed(bed, watched);
});

it.each([
  '//',
  '/%',
  '/%00',
  `/${'a'.repeat(10_000)}`,
  '/shoal/v1/hosts/%ff',
  '*',
  'http://[',
  '/shoal/v1/../..',
])('the path %s gets an answer', async (path) => {
  const status = await new Promise<number>((resolve, reject) => {
    request({ socketPath: bed.victim.host.socket, path }, (response) =>
      resolve(response.resume().statusCode ?? 0),
    )
      .on('error', reject)
      .end();
  });
  expect([400, 404]).toContain(status);
});
