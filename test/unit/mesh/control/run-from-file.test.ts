/**
 * A one-off command from a compose file passes the checks of a deploy, and leaves its stack as it is
 * (rules D13, A8).
 */
import { expect, it } from 'vitest';
import { decodeFileInput } from '../../../../agent/features/inputs/file-input.ts';
import { oneOffDeployFromFile } from '../../../../agent/features/run/from-file.ts';
import type { FileInput } from '../../../../protocol/base/contract/files.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { whyAdminOnly } from '../../../../protocol/control/users/host-access.ts';
import { fileUses } from '../../../../protocol/model/files/uses.ts';
import { readFileContent } from '../../../../protocol/model/objects/files/content.ts';
import { allFileVersions } from '../../../../protocol/model/objects/files/versions.ts';
import { loadObject } from '../../../../protocol/model/objects/store.ts';
import { stackDeploysType } from '../../../../protocol/model/objects/types/stack-deploys.ts';
import { stackVolumesAndExpiryType } from '../../../../protocol/model/objects/types/stack-volumes.ts';
import { volumeHome } from '../../../../protocol/model/volumes/home.ts';
import { tagsToResolve } from '../../../../protocol/views/queries/tags.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { runUntilTrue } from '../../../../sim/mesh/mesh.ts';
import { bind, CI, content, deploying, PRIVILEGED, secret, spec, usersMesh, volume } from '../users.ts';

const RUN = 'shop_web-run-abcd';
const REMOVAL: Command = { command: 'removeServices', services: [RUN] };
const DATA = { Mounts: [volume('shop_data')] };
const key = (name: string): FileInput => ({ kind: 'secret', name, content: btoa('two') });

function running(service: ServiceSpec, given: FileInput[] = [], stack = 'shop', isByAdmin = false): Command {
  const { services, files = [] } = oneOffDeployFromFile(
    { stack, spec: service, files: given },
    {},
    'abcd',
    isByAdmin,
  );
  return deploying(null, services, { files: files.map(decodeFileInput) });
}

it('the command has its own copy of an edited secret, which ends with it, and makes no step in the history', () => {
  const { mesh, tell, state, held } = usersMesh();
  const web = spec('shop_web', secret('shop_key'));
  tell(deploying('shop', [web], { files: [content('shop_key')] }));
  const stack = () => [held('shop_web')!.spec, loadObject(state(), stackDeploysType, 'shop')];
  const names = () => allFileVersions(state().table).map(({ name }) => name);
  const before = stack();
  expect(tell(running(web, [key('shop_key'), key('shop_unused')]), CI)).toBe('');
  const [use] = fileUses(held(RUN)!.spec);
  expect(Buffer.from(readFileContent(state(), use!.id)!.bytes).toString()).toBe('two');
  expect(names()).toEqual(['shop_run-abcd-1', 'shop_key']);
  expect(tell(REMOVAL, CI)).toBe('');
  runUntilTrue(mesh, 300_000, () => names().join() === 'shop_key');
  expect(stack()).toEqual(before);
});

it("a deployer's first deploy gets the volume that its command has created", () => {
  const { tell, state, held } = usersMesh();
  expect(tell(running(spec('shop_web', DATA)), CI)).toBe('');
  const home = volumeHome(state(), 'shop_data');
  expect(tell(REMOVAL, CI)).toBe('');
  expect(tell(deploying('shop', [spec('shop_web', DATA), spec('shop_worker', DATA)]), CI)).toBe('');
  const tasks = ['shop_web', 'shop_worker'].flatMap((name) => serviceTasks(state(), held(name)!));
  expect(tasks.map(({ hostId }) => hostId)).toEqual([home, home]);
});

it('the volume of a command expires with its stack, whose expiry stays', () => {
  const { tell, state } = usersMesh(1);
  tell(deploying('shop', [spec('shop_db')], { expiresMs: 86_400_000 }));
  const { expiry } = loadObject(state(), stackVolumesAndExpiryType, 'shop')!;
  expect(tell(running(spec('shop_web', DATA)))).toBe('');
  expect(loadObject(state(), stackVolumesAndExpiryType, 'shop')).toEqual({ volumes: ['shop_data'], expiry });
});

it('a deployer is refused what a deploy would refuse it, whether the service runs or not', () => {
  const { tell, tried } = usersMesh(1);
  const ofBank = { ...secret('bank_key'), Mounts: [volume('bank_data')] };
  tell(deploying('bank', [spec('bank_db', ofBank)], { files: [content('bank_key')] }));
  tell(deploying('shop', [spec('shop_web'), spec('shop_root', PRIVILEGED)]));
  for (const name of ['shop_web', 'shop_seed']) {
    expect(tried(running(spec(name)))).toBe('');
    expect(tried(running(spec(name, PRIVILEGED)))).toContain('root access');
    expect(tried(running(spec(name, { Mounts: [bind('/etc')] })))).toContain('the bind mount /etc');
    expect(tried(running(spec(name, { Mounts: ofBank.Mounts })))).toContain('the volume bank_data');
    expect(tried(running(spec(name, secret('bank_key'))))).toContain('the secret bank_key');
    const network = { Networks: [{ Target: 'bank_default' }] };
    expect(tried(running(spec(name, {}, network)))).toContain('the network bank_default');
  }
  expect(tried(running(spec('shop_root')))).toContain('may not');
  expect(tried(running(spec('bank_seed')))).toContain('may not name a service');
  expect(tried(running(spec('bank_seed'), [], 'bank'))).toContain('may not use the stack bank');
});

it('a deployer keeps the external volume that an admin has given the service', () => {
  const { tell, tried } = usersMesh(1);
  const web = spec('shop_web', { Mounts: [volume('media')] }, { Labels: { 'shoal.external': 'media' } });
  expect(tell(deploying('shop', [web]))).toBe('');
  expect(tried(running(web))).toBe('');
  expect(tried(running({ ...web, Name: 'shop_seed' }))).toBe('');
  expect(tell({ command: 'revoke', stack: 'shop', grants: [{ kind: 'volume', name: 'media' }] })).toBe('');
  expect(tried(running(web))).toBe('');
  expect(tried(running({ ...web, Name: 'shop_seed' }))).toContain('may not');
});

it('a renamed volume is refused, since the command would work on an empty one', () => {
  const { tell } = usersMesh(1);
  tell(deploying('shop', [spec('shop_web', DATA)]));
  const renamed = spec('shop_web', { Mounts: [volume('shop_new', { Target: '/shop_data' })] });
  expect(tell(running(renamed))).toMatch(/shop_new would start empty.*`shoal service rm shop_web`/);
});

it('the command waits for its dependency, and does not begin again when that is updated', () => {
  const { mesh, tell, state, held } = usersMesh(1);
  const stateOfRun = () => serviceTasks(state(), held(RUN)!)[0]?.state;
  tell(deploying('shop', [spec('shop_db')]));
  tell({ command: 'stop', names: ['shop_db'] });
  tell(running(spec('shop_web', {}, { Labels: { 'shoal.depends-on': 'shop_db:service_started:restart' } })));
  expect(stateOfRun()).toBe('pending');
  tell({ command: 'start', names: ['shop_db'] });
  runUntilTrue(mesh, 30_000, () => stateOfRun() === 'running');
  const { generation } = held(RUN)!;
  expect(tell({ command: 'update', service: 'shop_db', change: { force: true } })).toBe('');
  expect([held(RUN)!.generation, held(RUN)!.next?.spec]).toEqual([generation, undefined]);
});

it("a deployer can neither enter an admin's command, nor use its copies during or after it", () => {
  const { tell, tried, state, held } = usersMesh(1);
  const web = spec('shop_web', secret('shop_key'));
  const copy = secret('shop_run-abcd-1');
  const attempts = [deploying('shop', [spec('shop_other', copy)]), running(spec('shop_seed', copy))];
  const expectRefusals = () => {
    for (const attempt of attempts) expect(tried(attempt)).toContain('the secret shop_run-abcd-1');
  };
  tell(deploying('shop', [spec('shop_db')]));
  expect(tell(running(web, [key('shop_key')], 'shop', true))).toBe('');
  expect(whyAdminOnly(state(), CI, held(RUN)!)).toContain('only an admin');
  expectRefusals();
  expect(tell(REMOVAL)).toBe('');
  expect(allFileVersions(state().table).map(({ name }) => name)).toEqual(['shop_run-abcd-1']);
  expectRefusals();
});

it('the command has the digest that a deploy would give its service', () => {
  const { tell, state, held } = usersMesh(1);
  const digest = `sha256:${'a'.repeat(64)}`;
  const web = spec('shop_web', {}, { Labels: { 'shoal.pull-policy': 'missing' } });
  expect(tell(deploying('shop', [web], { tags: { 'web:1': { digest } } }))).toBe('');
  const lookups = (one: ServiceSpec, more = {}) =>
    tagsToResolve(state(), { ...running(one), ...more }).length;
  expect([lookups(web), lookups(spec('shop_web'), { pull: 'missing' })]).toEqual([0, 0]);
  expect([lookups(spec('shop_web')), lookups(web, { pull: 'always' })]).toEqual([1, 1]);
  expect(tell(running(web))).toBe('');
  expect(held(RUN)!.spec.TaskTemplate.ContainerSpec.Image).toBe(`web:1@${digest}`);
});
