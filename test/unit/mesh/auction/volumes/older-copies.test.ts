/** No command or advice leads to an older or empty copy without saying so (rule D20). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL } from '../../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../../protocol/base/input.ts';
import { dryRunDeploy } from '../../../../../protocol/control/commands/dry-run.ts';
import { withMissingVolumeAdvice } from '../../../../../protocol/model/volumes/advice.ts';
import type { VolumeFindings } from '../../../../../protocol/model/volumes/search.ts';
import { serviceTasks } from '../../../../../protocol/views/queries/tasks.ts';
import { boot, cutPower } from '../../../../../sim/machine/host.ts';
import { command, type Mesh, runFor, serviceSpec, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { withFindings } from '../../../../../sim/workload/search.ts';
import { dataAdviceAt } from '../../advice.ts';
import { ofKind, told } from '../../findings.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const db = (name: string, Source: string, Constraints: string[] = []): ServiceSpec =>
  serviceSpec(name, 1, {
    EndpointSpec: {},
    TaskTemplate: {
      ContainerSpec: {
        Image: 'db:1',
        Mounts: [{ Type: Source.startsWith('/') ? 'bind' : 'volume', Source, Target: '/data' }],
      },
      Placement: { Constraints },
    },
  });

/** Returns the answer of the first host as JSON, and then its findings. */
function said(mesh: Mesh, wanted: Command): string {
  const asked = command(mesh, hostOf(mesh, 1), wanted);
  runFor(mesh, 4_000);
  return `${JSON.stringify(asked.result)}\n${told(asked.result)}`;
}

function deployed(mesh: Mesh, stack: string, spec: ServiceSpec, volumes?: VolumeFindings): string {
  const wanted: Command = { command: 'deploy', stack, services: [spec] };
  return said(mesh, volumes ? { ...wanted, volumes } : withFindings(mesh, hostOf(mesh, 1), wanted));
}

it('an empty folder does not win over a filled one, and a filled one names its rival', () => {
  const mesh = readyMesh(2);
  const [h1, h2] = [hostOf(mesh, 1).id, hostOf(mesh, 2).id];
  const findings = (path: string, found: string[], empty: string[]): VolumeFindings => ({
    found: { [path]: found },
    empty: { [path]: empty },
    silent: [],
  });
  expect(deployed(mesh, 'a', db('a_db', '/a'), findings('/a', [h1, h2], [h1]))).toMatch(
    ofKind('volume-search', '/a', 'h1 and h2', 'empty on h1', '`shoal volume use /a h2`'),
  );
  expect(deployed(mesh, 'a', db('a_db', '/a'), findings('/a', [h1, h2], [h1, h2]))).toContain('"notes":[]');
  expect(deployed(mesh, 'b', db('b_db', '/b'), findings('/b', [h1, h2], []))).toMatch(
    ofKind('ignored-files', 'b_db uses /b on h1', 'h2', '`shoal volume use /b h2`'),
  );
  expect(deployed(mesh, 'c', db('c_db', '/c', ['node.hostname==h1']), findings('/c', [h2], []))).toMatch(
    ofKind('ignored-files', 'c_db', 'empty', '/c on h1', 'h2'),
  );
  // Another checkout on the same host has the folder too, with nothing in it.
  expect(deployed(mesh, 'c', db('c_db', '/d'), findings('/d', [h1], [h1]))).toMatch(
    ofKind('other-folder', '/c on h1'),
  );
});

/** It ends with the stack that has the data, and so advises nothing. */
const OF_LIVE_STACK = /\[empty-start\].*shop_data on h1.* stack shop$/m;

it('a renamed volume is refused, and a renamed stack or service names the data that it leaves aside', () => {
  const mesh = readyMesh(1);
  expect(deployed(mesh, 'shop', db('shop_db', 'shop_data'))).toContain('"notes":[]');
  expect(deployed(mesh, 'shop', db('shop_db', 'shop_pg'))).toMatch(
    ofKind('other-folder', 'shop_data on h1', 'shop_pg', '`name: shop_data`'),
  );
  const planned = (stack: string, spec: ServiceSpec): string => {
    const wanted = withFindings(mesh, hostOf(mesh, 1), { command: 'deploy', stack, services: [spec] });
    return wanted.command === 'deploy' ? told(dryRunDeploy(stateOf(hostOf(mesh, 1)), wanted)) : '';
  };
  const note = ofKind('empty-start', 'shop_data on h1', '`name: shop_data`');
  const renames = () => [
    planned('store', db('store_db', 'store_data')),
    planned('shop', db('shop_pg', 'shop_pg')),
  ];
  expect(renames()).toEqual([expect.stringMatching(OF_LIVE_STACK), expect.stringMatching(note)]);
  expect(planned('blog', db('blog_cache', 'blog_data'))).not.toMatch(note);
  expect(planned('store', db('store_db', 'shop_data'))).not.toMatch(note);
  said(mesh, { command: 'removeStack', stack: 'shop' });
  expect(renames()).toEqual([expect.stringMatching(note), expect.stringMatching(note)]);
  expect(planned('blog', db('blog_db', 'blog_files'))).not.toMatch(note);
});

it('a new stack is not advised to mount the volume of a drill, or an unused one of a stack that exists', () => {
  const mesh = readyMesh(1);
  deployed(mesh, 'drill-0123abcd', db('drill-0123abcd_db', 'drill-0123abcd_data'));
  expect(deployed(mesh, 'shop', db('shop_db', 'shop_data'))).toContain('"notes":[]');
  deployed(mesh, 'shop', db('shop_files', 'uploads'));
  said(mesh, { command: 'removeServices', services: ['shop_db'] });
  expect(deployed(mesh, 'pr1', db('pr1_db', 'pr1_data'))).toContain('"notes":[]');
});

it('a swap of two volumes that exist needs consent, also by a rollback', () => {
  const mesh = readyMesh(1);
  deployed(mesh, 'shop', db('shop_db', 'old'));
  hostOf(mesh, 1).engine.volumes.set('new', 0);
  expect(deployed(mesh, 'shop', db('shop_db', 'new'))).toMatch(
    ofKind('swapped-volume', '/data', 'new', 'in old'),
  );
  said(mesh, { command: 'deploy', stack: 'shop', services: [db('shop_db', 'new')], confirm: 'all' });
  atRest(mesh, 30_000);
  expect(said(mesh, { command: 'rollback', service: 'shop_db' })).toMatch(
    /"ok":false.*swapped-volume.* to new/,
  );
});

it('the advice on a lost volume names the older copy, and no command that deletes it', () => {
  const mesh = readyMesh(3);
  const [first, second, third] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  second.engine.volumes.set('data', 0);
  deployed(mesh, 's', db('s_db', 'data'));
  third.engine.volumes.set('data', 0);
  said(mesh, { command: 'useVolume', volume: 'data', host: 'h3', isThere: true, confirm: 'all' });
  atRest(mesh, 30_000);
  cutPower(third);
  third.engine.volumes.clear();
  boot(third);
  runFor(mesh, 30_000);
  const message = () =>
    [...stateOf(first).services.values()].map((one) => serviceTasks(stateOf(first), one)[0]?.message)[0];
  const older =
    /`shoal volume use data h2` goes back to the copy on h2, which is missing all writes since \d{4}-.* UTC, or `shoal volume restore data .*< FILE`/;
  expect(message()).toMatch(older);
  expect(message()).not.toContain('volume rm');
  const ofOlderHost =
    'start failed: volume data is missing: is its disk mounted? If its data is lost, `shoal volume rm data` lets the task begin anew';
  expect(withMissingVolumeAdvice(stateOf(first), ofOlderHost, third.id)).not.toContain('volume rm');

  cutPower(third);
  runFor(mesh, 30_000);
  expect(said(mesh, { command: 'removeHost', host: 'h3' })).toContain('`shoal recover s`');
  cutPower(first);
  boot(first);
  runFor(mesh, 30_000);
  expect(message()).toContain('waiting for h3, which has its data but is no longer in the mesh');
  expect(dataAdviceAt(first)).toMatch(
    /`shoal recover s` brings back the newest data of data, and loses all writes since \d{4}-.* UTC/,
  );
});

it.each([
  ['of its stack', {}, '--at latest --host HOST'],
  ['of its own', { volume: 'data' }, '--at latest --host HOST'],
  ['that excludes it', { exclude: ['data'] }, '--host HOST < FILE'],
])('the removal of a host advises the right restore for a volume with a backup %s', (_, settings, flags) => {
  const mesh = readyMesh(2);
  const backup = [
    { to: 's3:s3.test/backups', credentials: 'key', schedule: '@daily', password: 'key', ...settings },
  ];
  const spec = {
    ...db('s_db', 'data', ['node.hostname==h2']),
    Labels: { [BACKUP_LABEL]: JSON.stringify(backup) },
  };
  const files = [{ kind: 'secret', name: 'key', bytes: new Uint8Array([120]), isFolder: false }] as const;
  said(
    mesh,
    withFindings(mesh, hostOf(mesh, 1), {
      command: 'deploy',
      stack: 's',
      services: [spec],
      files: [...files],
    }),
  );
  atRest(mesh, 30_000);
  cutPower(hostOf(mesh, 2));
  runFor(mesh, 30_000);
  expect(said(mesh, { command: 'removeHost', host: 'h2' })).toContain(
    `\`shoal volume restore data ${flags}\` restores a backup`,
  );
});

it('a global service names the hosts that lack its external volume', () => {
  const mesh = readyMesh(2);
  const spec = { ...db('s_db', 'data'), Mode: { Global: {} } };
  const findings = { found: {}, silent: [], lacking: { data: [hostOf(mesh, 2).id] } };
  expect(deployed(mesh, 's', spec, findings)).toMatch(ofKind('missing-volume', 'data', 'on h2,'));
});

it('advises commands in which a path with a space is one word', () => {
  const host = hostOf(readyMesh(1), 1);
  const error = 'start failed: bind mount /mnt/shop data is missing';
  const advice = withMissingVolumeAdvice(stateOf(host), error, host.id);
  expect(advice).toContain("`shoal volume rm '/mnt/shop data' --host h1`");
  expect(advice).toContain("`shoal volume restore '/mnt/shop data' < FILE`");
});
