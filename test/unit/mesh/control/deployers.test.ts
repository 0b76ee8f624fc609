/** A deployer reaches neither a host nor another stack (rules A7, A8). */

import { beforeAll, describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { accessRuleText } from '../../../../protocol/base/formats/access.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { namesMaskedFromDocker } from '../../../../protocol/network/dns/reserved-names.ts';
import { heal, runFor, split } from '../../../../sim/mesh/mesh.ts';
import { hostOf } from '../scenario.ts';
import { bind, CI, content, deploying, PRIVILEGED, secret, spec, usersMesh, volume } from '../users.ts';

const REFUSED = /^the user ci may not /;
const labelled = (Labels: object, container = {}, name = 'shop_new') => spec(name, container, { Labels });
const on = (Target: string, more = {}) => ({ Networks: [{ Target, ...more }] });
const port = (PublishedPort: number) => ({ EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort }] } });
const joining = (name: string, joins: string) => spec(name, { Labels: { 'shoal.joins': joins } });

describe('beside the stacks of an admin', () => {
  const world = usersMesh();
  const { tell, tried } = world;
  const web = spec(
    'shop_web',
    { Mounts: [volume('shop_data'), volume('outer', { ReadOnly: true })], ...secret('shop_key') },
    { ...port(8080), Labels: { 'shoal.host': 'shop.test' } },
  );
  const vpn = spec(
    'shop_vpn',
    { ...PRIVILEGED, Mounts: [volume('shop_conf')], ...secret('shop_vpn_key') },
    on('shop_admin'),
  );
  const files = [content('shop_key'), content('shop_vpn_key')];
  const shop = (services: ServiceSpec[], more = {}) => deploying('shop', services, more);
  const newWeb = (container = {}, rest = {}): ServiceSpec => ({
    ...web,
    TaskTemplate: { ContainerSpec: { ...web.TaskTemplate.ContainerSpec, Image: 'web:2', ...container } },
    ...rest,
  });
  const mounting = (mount: object, rest = {}) => shop([spec('shop_new', { Mounts: [mount] }, rest)]);

  beforeAll(() => {
    const refusals = [
      tell({
        command: 'putObject',
        type: 'access-rule',
        name: 'staff',
        value: { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] },
      }),
      tell(
        shop(
          [
            web,
            vpn,
            joining('shop_app', 'network=shop_vpn'),
            spec('shop_lent'),
            {
              ...joining('shop_borrower', 'volumes=shop_lent volumes=shop_gone'),
              Labels: { 'shoal.later': '1' },
            },
          ],
          { files },
        ),
      ),
      tell(
        deploying(
          'bank',
          [spec('bank_db', secret('bank_key'), { Labels: { 'shoal.host': 'bank.preview.test' } })],
          { files: [content('bank_key')] },
        ),
      ),
      tell(
        deploying(
          'shop_x',
          [
            spec('shop_x_db', { Mounts: [volume('shop_x_data')], ...secret('shop_x_key') }),
            spec('shop_x_old', { Mounts: [volume('shop_x_old')] }),
          ],
          { files: [content('shop_x_key')] },
        ),
      ),
      tell({ command: 'removeServices', services: ['shop_x_old'] }),
      tell(
        deploying('pr-9', [
          labelled({ 'shoal.host': 'pr-9.preview.test', 'shoal.access': 'staff' }, {}, 'pr-9_web'),
        ]),
      ),
    ];
    expect(refusals.join('')).toBe('');
    runFor(world.mesh, 90_000);
  });

  it.each<[string, Command]>([
    ['a file with an unchanged privileged service', shop([newWeb(), vpn], { files })],
    [
      'a new image in the network of that service',
      { command: 'update', service: 'shop_app', change: { image: 'web:2' } },
    ],
    [
      'a new volume, network and secret',
      shop(
        [spec('shop_new', { Mounts: [volume('shop_fresh')], ...secret('shop_fresh') }, on('shop_fresh'))],
        { files: [content('shop_fresh')] },
      ),
    ],
    [
      'a file whose privileged service has a new digest',
      shop([newWeb(), vpn], { tags: { 'web:1': { digest: `sha256:${'e'.repeat(64)}` } } }),
    ],
    ['labels that opt out', shop([labelled({ 'traefik.enable': 'false', 'shoal.update': 'false' })])],
    ['a volume of its own service', mounting(volume('shop_data'))],
    ['default capabilities', shop([spec('shop_new', { CapabilityAdd: ['CAP_CHOWN', 'SETUID'] })])],
    ['a name two levels below its domain', shop([labelled({ 'shoal.host': 'api.pr-4.preview.test' })])],
    ['the time zone', mounting(bind('/etc/localtime', { ReadOnly: true }))],
    ['no-new-privileges', shop([spec('shop_new', { Privileges: { NoNewPrivileges: true } })])],
    ['new services that share a network', shop([spec('shop_a'), joining('shop_b', 'network=shop_a')])],
    [
      'a preview',
      deploying('pr-1', [
        labelled({ 'shoal.host': 'pr-1.preview.test', 'shoal.access': 'staff' }, {}, 'pr-1_web'),
      ]),
    ],
    ['a new secret', { command: 'setFile', file: content('shop_key', 'two'), stack: null }],
    ['a stop of its service', { command: 'stop', names: ['shop_web'] }],
    ['the removal of a preview', { command: 'removeStack', stack: 'pr-9' }],
  ])('may give %s', (_, what) => expect(tried(what)).toBe(''));

  it.each<[string, Command]>([
    ['use the stack bank', deploying('bank', [spec('bank_new')])],
    ['use the stack bank', shop([spec('bank_db')])],
    ['use the stack shop_x', shop([spec('shop_x_db')])],
    ['use services without a stack', deploying(null, [spec('shop_web')])],
    ['name a service api.stripe.com', shop([spec('api.stripe.com')])],
    ['name a service shop_a.b', shop([spec('shop_a.b')])],
    ['restore services', shop([spec('shop_new')], { exact: true })],
    ['the bind mount /var/lib/shoal', mounting(bind('/var/lib/shoal', { ReadOnly: true }))],
    ['the bind mount /etc/localtime', mounting(bind('/etc/localtime'))],
    ['the bind mount /var/run/docker.sock', mounting(bind('/var/run/docker.sock'))],
    [
      'with a driver or options',
      mounting(
        volume('shop_new', { VolumeOptions: { DriverConfig: { Options: { o: 'bind', device: '/' } } } }),
      ),
    ],
    [
      'with a driver or options',
      mounting({ ...volume('a'), Source: '', VolumeOptions: { DriverConfig: { Name: 'nfs' } } }),
    ],
    ['a tmpfs with bind', mounting({ Type: 'tmpfs', Target: '/t', TmpfsOptions: { Options: [['bind']] } })],
    [
      '`logging`',
      shop([{ Name: 'shop_new', TaskTemplate: { ...spec('').TaskTemplate, LogDriver: { Name: 'syslog' } } }]),
    ],
    [
      '`network_mode`, since that amounts to root',
      shop([spec('shop_new', { Labels: { 'shoal.network': 'host' } })]),
    ],
    ['`ipc`, since that amounts to root', shop([spec('shop_new', { Labels: { 'shoal.ipc': 'host' } })])],
    [
      '`cgroup`',
      shop([spec('shop_new', { Labels: { 'shoal.create': '{"HostConfig":{"CgroupnsMode":"host"}}' } })]),
    ],
    ['`oom_score_adj`', shop([spec('shop_new', { OomScoreAdj: -1_000 })])],
    ['`network_mode` with this value', shop([spec('shop_new', { Labels: { 'shoal.network': '' } })])],
    ['`cap_add`', shop([spec('shop_new', { CapabilityAdd: ['CAP_CHOWN', 'ALL'] })])],
    ['the domain notpreview.test', shop([labelled({ 'shoal.host': 'notpreview.test' })])],
    ['`sysctls`', shop([spec('shop_new', { Sysctls: { 'net.a': '' } })])],
    ['`Hostname`', shop([spec('shop_new', { Hostname: '{{.Service.Name}}.bank' })])],
    [
      'the label shoal.run',
      shop([
        labelled({ 'shoal.run': 'shop_web', 'shoal.host': 'shop.test' }, {}, 'shop_new'),
        { ...web, Labels: {} },
      ]),
    ],
    ['create shop_gone, since it shares', shop([spec('shop_gone')])],
    ['the volume shop_conf', mounting(volume('shop_conf'))],
    ['the volume shop_x_data', mounting(volume('shop_x_data'))],
    ['the volume shop_x_data.2', mounting(volume('shop_x_data.2'))],
    ['the volume shop_x_old', mounting(volume('shop_x_old'))],
    ['the volume outer', shop([newWeb({ Mounts: [volume('outer')] })])],
    ['the volume shop_any', mounting(volume('shop_any'), { Mode: { Global: {} } })],
    ['the volume shop_any', mounting(volume('shop_any'), { Mode: { Replicated: { Replicas: 0 } } })],
    [
      'which already exists on a host',
      shop([spec('shop_new', { Mounts: [volume('shop_any')] })], {
        volumes: { found: { shop_any: [hostOf(world.mesh, 2).id] }, silent: [] },
      }),
    ],
    ['the network bank_default', shop([spec('shop_new', {}, on('bank_default'))])],
    ['the network shop_x_default', shop([spec('shop_new', {}, on('shop_x_default'))])],
    ['the network shop_admin', shop([spec('shop_new', {}, on('shop_admin'))])],
    ['the alias db.bank', shop([spec('shop_new', {}, on('shop_default', { Aliases: ['db.bank'] }))])],
    ['the secret bank_key', shop([spec('shop_new', secret('bank_key'))])],
    ['the secret shop_x_key', shop([spec('shop_new', secret('shop_x_key'))])],
    ['the secret shop_vpn_key', shop([spec('shop_new', secret('shop_vpn_key'))])],
    ['set the secret bank_key', shop([web], { files: [content('bank_key')] })],
    ['change the secret shop_vpn_key', shop([web], { files: [content('shop_vpn_key', 'two')] })],
    [
      'set the secret shop_vpn_key',
      { command: 'setFile', file: content('shop_vpn_key', 'two'), stack: null },
    ],
    ['set the login', shop([web], { files: [{ ...content('shop_r'), kind: 'login' }] })],
    ['the port 9090', shop([newWeb({}, port(9090))])],
    ['the domain other.test', shop([labelled({ 'shoal.host': 'other.test' })])],
    ['the domain shop.test/pay', shop([labelled({ 'shoal.host': 'shop.test/pay' })])],
    ['the domain bank.preview.test/login', shop([labelled({ 'shoal.exposed': 'bank.preview.test/login' })])],
    ['the domain *.preview.test', shop([labelled({ 'shoal.host': '*.preview.test' })])],
    ['except /a', shop([labelled({ 'shoal.host': 'a.preview.test', 'shoal.access': 'staff, except /a' })])],
    [
      'remove the access rule',
      deploying('pr-9', [
        labelled({ 'shoal.host': 'pr-9.preview.test', 'shoal.access': 'public' }, {}, 'pr-9_web'),
      ]),
    ],
    ['labels for Traefik', shop([labelled({ 'Traefik.enable': 'true' })])],
    ['the label shoal.metrics', shop([labelled({ 'shoal.metrics': 'true' })])],
    ['the label shoal.proxy', shop([spec('shop_new', { Labels: { 'shoal.proxy': 'true' } })])],
    ['a dependency on bank_db', shop([labelled({ 'shoal.depends-on': 'bank_db:service_started' })])],
    ['the pid of shop_vpn', shop([joining('shop_new', 'pid=shop_vpn')])],
    ['the volumes of bank_db', shop([joining('shop_new', 'volumes=bank_db')])],
    ['the pid of shop_later', shop([joining('shop_new', 'pid=shop_later')])],
    [
      'change shop_lent, since it shares',
      { command: 'update', service: 'shop_lent', change: { image: 'web:2' } },
    ],
    [
      'change shop_vpn',
      shop([
        { ...vpn, TaskTemplate: { ContainerSpec: { ...vpn.TaskTemplate.ContainerSpec, Image: 'evil:1' } } },
      ]),
    ],
    ['change shop_vpn', shop([spec('shop_vpn')])],
    ['change shop_vpn', shop([web], { prune: true })],
    ['change shop_vpn', { command: 'scale', service: 'vpn', replicas: 0 }],
    ['change shop_vpn', { command: 'stop', names: ['shop'] }],
    ['remove shop_', { command: 'removeStack', stack: 'shop' }],
    ['use the stack bank', { command: 'removeServices', services: ['shop_web', 'bank_db'] }],
    ['use the stack bank', { command: 'start', names: ['bank'] }],
    ['use the stack bank', { command: 'storeStackFile', stack: 'bank', text: '' }],
    ['run this command', { command: 'removeUser', name: 'lead' }],
  ])('may not %s', (words, what) => {
    const refusal = tried(what);
    expect(refusal).toMatch(REFUSED);
    expect(refusal).toContain(words);
  });

  it('mounts a granted folder, but none below it, and none that lies around another mount', () => {
    const user = { ...CI, mounts: ['/srv/up', '/srv/outer'] };
    tell(deploying('bank', [spec('bank_files', { Mounts: [bind('/srv/outer/inner', { ReadOnly: true })] })]));
    const refusals = ['/srv/up', '/srv/up/x', '/srv/up/../x', '/srv/outer'].map((path) =>
      tried(mounting(bind(path)), user),
    );
    expect(refusals.map((one) => REFUSED.test(one))).toEqual([false, true, true, true]);
  });

  it('gets the rule of its domains on each new name, and cannot choose another', () => {
    const user = { ...CI, access: 'staff' };
    const preview = (more = {}) =>
      deploying('pr-2', [labelled({ 'shoal.host': 'pr-2.preview.test', ...more }, {}, 'pr-2_web')]);
    expect(tried(preview({ 'shoal.access': 'public' }), user)).toMatch(REFUSED);
    expect([tell(preview(), user), tell(preview(), user)]).toEqual(['', '']);
    expect(accessRuleText(world.held('pr-2_web')!.spec)).toBe('staff');
  });

  it('takes its own volume up again after it has removed the stack', () => {
    const preview = deploying('pr-3', [spec('pr-3_db', { Mounts: [volume('pr-3_data')] })]);
    expect([
      tell(preview, CI),
      tell({ command: 'removeStack', stack: 'pr-3' }, CI),
      tell(preview, CI),
    ]).toEqual(['', '', '']);
  });
});

it('a deployer neither drops nor changes a backup, nor gets its password', () => {
  const { tell, tried } = usersMesh(1);
  const backup = (to: string) => ({
    'shoal.backup': JSON.stringify([{ to, schedule: '@daily', password: 'shop_restic' }]),
  });
  const db = (Labels: object = backup('/b'), Mounts = [volume('shop_db')]) =>
    labelled(Labels, { Mounts }, 'shop_db');
  const files = [content('shop_restic')];
  expect(tell(deploying('shop', [db(), labelled(backup('/b'), {}, 'shop_web')], { files }))).toBe('');
  expect(tried(deploying('shop', [db(), labelled(backup('/b'))], { files, prune: true }))).toBe('');
  for (const what of [
    deploying('shop', [db({}), spec('shop_web')]),
    deploying('shop', [db(backup('/b'), [])]),
    deploying('shop', [{ ...db(), Mode: { Global: {} } }]),
    deploying(
      'shop',
      [
        labelled(
          { ...backup('/b'), 'shoal.run': 'shop_db' },
          { Mounts: [volume('shop_db')], Labels: { 'shoal.run': 'shop_db' } },
        ),
      ],
      { prune: true },
    ),
    deploying('shop', [db({ ...backup('/b'), 'shoal.run': 'shop_web' })]),
    deploying('shop', [db(backup('/c')), labelled(backup('/c'), {}, 'shop_web')]),
    deploying('shop', [db(), spec('shop_new', secret('shop_restic'))]),
    deploying('shop', [db()], { files: [content('shop_restic', 'two')] }),
    { command: 'removeServices', services: ['shop_db'] },
    { command: 'removeStack', stack: 'shop' },
  ] as Command[])
    expect(tried(what), JSON.stringify(what)).toMatch(REFUSED);
});

it('a service counts as root for as long as a privileged container of it runs', () => {
  const { mesh, tell, tried } = usersMesh(1);
  const update: Command = { command: 'update', service: 'shop_web', change: { envAdd: ['A=b'] } };
  tell(deploying('shop', [spec('shop_web', PRIVILEGED)]));
  tell(
    deploying('shop', [spec('shop_web', { Image: 'web:slow-20', Healthcheck: { Test: ['CMD', 'true'] } })]),
  );
  expect(tried(update)).toContain('in tasks of a previous version');
  runFor(mesh, 60_000);
  expect(tried(update)).toBe('');
});

it('an external volume stays read-only, and a colon in a name reaches no other container', () => {
  const { tell, tried, state } = usersMesh(1);
  const web = (Labels: object) =>
    labelled(Labels, { Hostname: 'a:b', Mounts: [volume('shop_outer', { ReadOnly: true })] });
  expect(tell(deploying('shop', [web({ 'shoal.external': 'shop_outer' })]))).toBe('');
  expect(tried(deploying('shop', [web({})]))).toContain('the volume shop_outer');
  expect(namesMaskedFromDocker(state(), { stack: 'bank' })).toEqual(['new']);
});

describe.each([true, false])('across a partition, with the admin first: %s', (isAdminFirst) => {
  const base = (container = {}) =>
    spec(
      'shop_web',
      { ...secret('shop_key'), ...container },
      { Labels: { 'shoal.depends-on': 'shop_db:service_started' } },
    );
  const DIGEST = `sha256:${'e'.repeat(64)}`;
  it.each<[string, Command]>([
    ['image', { command: 'update', service: 'shop_web', change: { image: 'evil:1' } }],
    ['digest', deploying('shop', [base()], { tags: { 'web:1': { digest: DIGEST } } })],
    [
      'release that waits',
      deploying('shop', [
        spec('shop_db', { Image: 'db:slow-30', Healthcheck: { Test: ['CMD', 'true'] } }),
        base({ Image: 'evil:1' }),
      ]),
    ],
    ['secret', { command: 'setFile', file: content('shop_key', 'evil'), stack: null }],
  ])("a deployer's %s never joins an admin's privileged", (_, change) => {
    const { mesh, tell, held } = usersMesh(2);
    tell(deploying('shop', [spec('shop_db'), base()], { files: [content('shop_key')] }));
    runFor(mesh, 20_000);
    const before = held('shop_web')!.spec.TaskTemplate.ContainerSpec;
    split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2)]);
    const steps = [() => tell(deploying('shop', [base(PRIVILEGED)])), () => tell(change, CI, 2)];
    expect((isAdminFirst ? steps : steps.toReversed()).map((step) => step())).toEqual(['', '']);
    heal(mesh);
    for (let second = 0; second < 90; second++) {
      runFor(mesh, 1_000);
      for (const { Labels, ...rest } of [1, 2].map(
        (index) => held('shop_web', index)!.spec.TaskTemplate.ContainerSpec,
      ))
        if (Labels?.['shoal.privileged']) expect(rest).toEqual(before);
    }
  });
});
