/** What `compose down` would lose, and whether a deployer could undo it (rule A8). */

import { expect, it } from 'vitest';
import type { User } from '../../../../protocol/base/contract/rights.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { ComposeDownRequest } from '../../../../protocol/base/contract/stacks.ts';
import { BUILT_IMAGE_ID_LABEL, DOMAINS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { type DomainRoute, readDomainRoutes } from '../../../../protocol/base/formats/route.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { planComposeDown } from '../../../../protocol/control/down/plan.ts';
import { isFailure } from '../../../../protocol/model/services/find.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { CI, content, deploying, PRIVILEGED, secret, spec, usersMesh, volume } from '../users.ts';

function scene() {
  const mesh = usersMesh(1);
  const plan = (request: Partial<ComposeDownRequest> = {}, user?: User) =>
    planComposeDown(mesh.state(), 'shop', { services: null, ...request }, user);
  const refusal = (request: Partial<ComposeDownRequest> = {}): string => {
    const result = plan(request, CI);
    return isFailure(result) ? result.message : '';
  };
  return { ...mesh, plan, refusal };
}

const withDomain = (name: string) => spec('shop_web', {}, { Labels: { [DOMAINS_LABEL]: name } });
const PORT = { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] } };
const FILES = { files: [content('shop_key')] };

it.each<[string, ServiceSpec, User | undefined, string]>([
  ['a plain service', spec('shop_web'), undefined, ''],
  ["the stack's secret", spec('shop_web', secret('shop_key')), undefined, ''],
  ['a granted domain', withDomain('a.preview.test'), undefined, ''],
  ["the deployer's volume", spec('shop_web', { Mounts: [volume('shop_data')] }), CI, ''],
  ["an admin's volume", spec('shop_web', { Mounts: [volume('shop_data')] }), undefined, ''],
  ['a port', spec('shop_web', {}, PORT), undefined, ''],
  ['another domain', withDomain('shop.test'), undefined, ''],
  [
    'a built image',
    spec('shop_web', { Labels: { [BUILT_IMAGE_ID_LABEL]: `sha256:${'a'.repeat(64)}` } }),
    undefined,
    'build',
  ],
])("a deployer's down is refused exactly if its later deploy is: %s", (_, given, author, why) => {
  const { tell, tried, refusal } = scene();
  const deploy = deploying('shop', [given], 'Secrets' in given.TaskTemplate.ContainerSpec ? FILES : {});
  expect(tell(deploy, author)).toBe('');
  const refused = refusal();
  expect(tell({ command: 'removeStack', stack: 'shop' }, CI)).toBe('');
  const later = tried(deploy);
  if (why === '') return expect([refused, later]).toEqual(['', '']);
  expect(later).toContain(why);
  expect(refused).toContain(why);
  expect(refused).toContain('`shoal stop stack:shop`');
});

it('a deployer may remove an orphan for good, but no service that counts as root', () => {
  const { mesh, tell, refusal } = scene();
  const services = [
    spec('shop_web'),
    spec('shop_db'),
    spec('shop_old', {}, PORT),
    spec('shop_root', PRIVILEGED),
  ];
  expect(tell(deploying('shop', services))).toBe('');
  runFor(mesh, 90_000);
  const request = { services: ['shop_web'], removeOrphans: true };
  expect(refusal({ ...request, inFile: ['shop_web', 'shop_db', 'shop_root'] })).toBe('');
  expect(refusal({ ...request, inFile: ['shop_web', 'shop_db'] })).toMatch(
    /may not remove shop_root.*: ask an admin$/,
  );
});

it('names the domains that no file brings back, and changes nothing', () => {
  const { tell, plan, state, refusal } = scene();
  expect(tell(deploying('shop', [withDomain('file.test')]))).toBe('');
  expect(plan()).toMatchObject({ removed: ['shop_web'], domains: [], unprotected: [] });
  const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
  expect(tell({ command: 'putObject', type: 'access-rule', name: 'staff', value })).toBe('');
  const routes = readDomainRoutes('added.test') as DomainRoute[];
  expect(tell({ command: 'expose', service: 'shop_web', routes, access: 'staff' })).toBe('');
  expect(plan()).toMatchObject({ unprotected: [] });
  const Labels = { 'shoal.host': 'file.test/blog', 'shoal.access': 'public' };
  expect(tell(deploying('blog', [spec('blog_web', {}, { Labels })]))).toBe('');
  const { seq } = state().meta;
  expect(plan()).toMatchObject({ domains: ['added.test'], unprotected: [] });
  expect(refusal()).toMatch(/could not undo.*the domain added.test/);
  expect([state().meta.seq, state().services.size]).toEqual([seq, 2]);
  expect(executeCommand(copyState(state()), { command: 'removeStack', stack: 'shop' })).toMatchObject({
    domains: [{ domain: 'added.test', accessRule: 'staff' }],
    notes: [expect.stringContaining('file.test')],
  });
});

it("without a file, deletes only volumes with the stack's prefix, since external ones may have no mark", () => {
  const { tell, plan } = scene();
  const db = spec('shop_db', { Mounts: [volume('shop_data'), volume('media')] });
  expect(tell(deploying('shop', [db]))).toBe('');
  expect(plan({ deleteVolumes: true })).toMatchObject({ deleted: [{ name: 'shop_data' }] });
  expect(plan({ deleteVolumes: true, volumes: ['media'] })).toMatchObject({ deleted: [{ name: 'media' }] });
});
