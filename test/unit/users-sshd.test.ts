import { expect, it } from 'vitest';
import { obstacleIn } from '../../agent/features/users/sshd.ts';

const HOME = '/var/lib/shoal-users';

it.each([
  '',
  'port 22\nauthorizedkeysfile .ssh/authorized_keys .ssh/authorized_keys2\n',
  'authorizedkeysfile /etc/ssh/keys/%u %h/.ssh/authorized_keys',
  'allowusers root\nallowusers shoal@10.0.0.*\nallowgroups sho*',
])('an sshd with %j lets users in', (settings) => {
  expect(obstacleIn(settings, HOME)).toBeNull();
});

it.each([
  ['allowusers root\nallowusers shoal2', '`AllowUsers shoal`'],
  ['allowusers shoal\nallowgroups sudo', '`AllowGroups shoal`'],
  ['authorizedkeysfile /etc/ssh/keys/%u', '`AuthorizedKeysFile .ssh/authorized_keys`'],
])('an sshd with %j needs %s', (settings, fix) => {
  expect(obstacleIn(settings, HOME)).toContain(fix);
});
