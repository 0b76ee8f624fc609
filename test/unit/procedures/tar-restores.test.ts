/** A restore from a tar file tells of a host that may still write the volume (rule D29). */

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { beginVolumeDataSession } from '../../../agent/serve/api/endpoints/volume-data.ts';
import { split } from '../../../sim/mesh/mesh.ts';
import { newMesh, service } from './crm.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play } from './mesh.ts';

fakeMachine();

const ARCHIVE = execFileSync('tar', ['-cf', '-', '-C', import.meta.dirname, 'shop.ts']);

async function sceneOf(isCutOff: boolean) {
  const { bed, deploy, homeOf } = await newMesh(3);
  await deploy('crm', [service('crm_db', 'v1', ['crm_db'])]);
  const old = homeOf('crm_db');
  const [near, far] = [...bed.machines.values()].filter((one) => one !== old) as [Machine, Machine];
  if (isCutOff) split(bed.mesh, [old.host], [near.host, far.host]);
  await play(bed, 20_000);
  async function send(archive: Buffer) {
    const body = { volume: 'crm_db', action: 'write', host: near.host.name };
    const request = { host: { member: near.member }, body, caller: { name: null, right: 'admin' } };
    const session = await beginVolumeDataSession(request as never);
    await session.write(archive);
    session.endInput();
    let err = '';
    for await (const { stream, bytes } of session.output) if (stream === 'stderr') err += bytes;
    return { code: await session.exitCode(), err };
  }
  /** The real `tar` unpacks the archive, so real time must pass beside the virtual one. */
  async function restore(archive: Buffer) {
    const sent = send(archive);
    while (!(await Promise.race([sent, sleep(5, null)]))) await play(bed, 20);
    return sent;
  }
  return { restore, warning: `make sure that ${old.host.name} is off` };
}

it('warns of a cut-off host in the one line that clients print, unless the restore has failed', async () => {
  const { restore, warning } = await sceneOf(true);
  expect(await restore(ARCHIVE.subarray(0, 600))).toEqual({
    code: 1,
    err: expect.stringMatching(/nothing was replaced$/),
  });
  expect(await restore(ARCHIVE)).toEqual({ code: 0, err: expect.stringMatching(`^${warning}.*$`) });
});

it('warns of no host that answers', async () => {
  const { restore } = await sceneOf(false);
  expect(await restore(ARCHIVE)).toEqual({ code: 0, err: '' });
});
