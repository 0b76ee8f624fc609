/**
 * Users are added and removed on all hosts, also across a partition and after an old snapshot of a store
 * (rule A6).
 */
import { expect, it } from 'vitest';
import type { NewUser } from '../../../../protocol/base/contract/users.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { usersAllowedNow } from '../../../../protocol/control/users/admitted.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { keepSnapshot, restoreSnapshot } from '../../../../sim/machine/disk.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { commandOk, heal, runFor, split } from '../../../../sim/mesh/mesh.ts';
import { madeUpKey } from '../../made-up-key.ts';
import { hostOf } from '../scenario.ts';
import { bind, deploying, spec, usersMesh } from '../users.ts';

const adding = (more: Partial<NewUser> = {}): Command => ({
  command: 'addUser',
  added: { name: 'ci', keys: [madeUpKey(1)], role: 'deploy', stacks: ['shop'], ...more },
});
const REMOVING: Command = { command: 'removeUser', name: 'ci' };

function withUsers() {
  const world = usersMesh();
  const { mesh, state } = world;
  return {
    ...world,
    admitted: () =>
      [1, 2, 3].map((index) =>
        usersAllowedNow(state(index))
          .map(({ name }) => name)
          .join(),
      ),
    cut: () => split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2), hostOf(mesh, 3)]),
    mend() {
      heal(mesh);
      runFor(mesh, 30_000);
    },
  };
}

it('a user is admitted until it expires or is removed, and can be added again', () => {
  const { mesh, tell, admitted } = withUsers();
  tell(adding({ expiresMs: 10_000 }));
  expect(admitted()).toEqual(['ci', 'ci', 'ci']);
  runFor(mesh, 10_000);
  expect(admitted()).toEqual(['', '', '']);
  expect([tell(REMOVING), tell(REMOVING), tell(adding(), undefined, 2)]).toEqual([
    '',
    'no such user: ci',
    '',
  ]);
  expect(admitted()).toEqual(['ci', 'ci', 'ci']);
});

it.each<[string, [Command, number][]]>([
  [
    'an earlier change',
    [
      [adding({ role: 'read' }), 2],
      [REMOVING, 1],
    ],
  ],
  [
    'a later change',
    [
      [REMOVING, 1],
      [adding({ role: 'read' }), 2],
    ],
  ],
  [
    'an older user of that name',
    [
      [REMOVING, 2],
      [adding(), 2],
      [REMOVING, 1],
    ],
  ],
])('a removal wins over %s on the other side of a partition', (_, steps) => {
  const { tell, admitted, cut, mend } = withUsers();
  tell(adding());
  cut();
  for (const [what, index] of steps) expect(tell(what, undefined, index)).toBe('');
  expect(admitted()).toEqual(['', 'ci', 'ci']);
  mend();
  expect(admitted()).toEqual(['', '', '']);
});

it('an old snapshot of a store brings no removed user back', () => {
  const { mesh, tell, admitted } = withUsers();
  const third = hostOf(mesh, 3);
  tell(adding());
  keepSnapshot(third.disk);
  tell(REMOVING);
  runFor(mesh, 600_000);
  cutPower(third);
  restoreSnapshot(third.disk);
  boot(third);
  runFor(mesh, 6_000);
  expect(admitted()).toEqual(['', '', '']);
});

it.each<[Partial<NewUser>, string]>([
  [{ name: 'other' }, 'the user ci already has this key'],
  [{ name: 'a b', keys: [madeUpKey(2)] }, "'a b' is not a valid user"],
  [{ keys: [`${madeUpKey(2)}\nssh-rsa AAAA`] }, 'line 2: the key is damaged'],
  [{ stacks: [] }, 'a deployer needs at least one stack'],
  [{ stacks: ['*'] }, 'that would match every stack'],
  [{ stacks: ['*-pr'] }, '--stack *-pr: expected a stack name'],
  [{ role: 'admin' }, 'an admin has access to all stacks'],
  [{ role: 'read', mounts: ['/srv/a'] }, 'are for --role deploy'],
  [{ domains: ['*'] }, '--domain *: write a name'],
  [{ access: 'staff' }, 'add --domain too'],
  [{ domains: ['a.test'], access: 'staff' }, 'there is no access rule staff'],
  [{ mounts: ['uploads'] }, 'use a path that starts with /'],
  [{ mounts: ['/srv/a', '/srv/a/b'] }, '/srv/a is mounted too'],
  [{ mounts: ['/srv/bank/in'] }, '/srv/bank is mounted too'],
  ...[
    '/',
    '/srv',
    '/etc/cron.d',
    '/srv/../var/lib/docker',
    '/opt/shoal',
    ...['a', 'a/.ssh'].map((path) => ['/home', path].join('/')),
    '/var/lib/shoal-users/.ssh',
  ].map((path): [Partial<NewUser>, string] => [{ mounts: [path] }, 'this folder could grant root']),
])('%j is refused, and changes nothing', (more, why) => {
  const { tell, state } = usersMesh(1);
  tell(deploying('bank', [spec('bank_db', { Mounts: [bind('/srv/bank')] })]));
  tell(adding());
  const before = usersAllowedNow(state());
  expect(tell(adding(more))).toContain(why);
  expect(usersAllowedNow(state())).toEqual(before);
});

it('the notes name the services that a deployer cannot change, and what it shares with them', () => {
  const { mesh, tell } = usersMesh(1);
  tell(
    deploying('shop', [spec('shop_web'), spec('shop_socket', { Mounts: [bind('/var/run/docker.sock')] })]),
  );
  expect(Object(commandOk(mesh, hostOf(mesh, 1), adding()).result).data.notes).toEqual([
    expect.stringMatching(/^ci cannot change shop_socket, since it has the bind mount/),
    expect.stringMatching(/^ci can reach shop_socket through the network shop_default/),
  ]);
});

it('a wildcard under a zone is a domain without a service', () => {
  const { tell, state } = withUsers();
  const zone = {
    provider: 'rfc2136',
    server: '192.0.2.1:53',
    key: 'a:b:c',
    ttl: 10,
    isCertificatesOnly: false,
    isPrivate: false,
  };
  expect(tell({ command: 'putObject', type: 'dns-zone', name: 'z.test', value: zone })).toBe('');
  const domains = ['*.preview.z.test', '*.other.test', 'one.z.test'];
  tell(adding({ domains }));
  expect(domainsOf(state(3)).map(({ name }) => name)).toEqual(['*.preview.z.test']);
});
