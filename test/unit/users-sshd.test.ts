import { expect, it } from 'vitest';
import { sshdLoginFault } from '../../agent/features/users/sshd.ts';

const HOME = '/var/lib/shoal-users';
const GROUPS = 'sudo:x:27:debian,shoal2\nssh-users:x:900:debian,shoal\nshoal:x:901:\n';

it.each([
  '',
  'port 22\nauthorizedkeysfile .ssh/authorized_keys .ssh/authorized_keys2\n',
  'authorizedkeysfile /etc/ssh/keys/%u %h/.ssh/authorized_keys',
  'allowusers root\nallowusers shoal@10.0.0.*\nallowgroups sho*',
  'allowgroups sudo\nallowgroups ssh-users',
])('an sshd with %j lets users in', (settings) => {
  expect(sshdLoginFault(settings, HOME, GROUPS)).toBeNull();
});

it.each([
  ['allowusers root\nallowusers shoal2', '`AllowUsers`'],
  ['allowusers shoal\nallowgroups sudo', '`AllowGroups`'],
  ['AuthorizedKeysFile /etc/ssh/keys/%u', '`AuthorizedKeysFile .ssh/authorized_keys`'],
])('an sshd with %j needs %s', (settings, fix) => {
  expect(sshdLoginFault(settings, HOME, GROUPS)).toContain(fix);
});
