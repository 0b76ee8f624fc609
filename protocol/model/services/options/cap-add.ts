import { list, text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/** Docker gives these capabilities to every container, so adding one only undoes a part of `cap_drop`. */
const BY_DEFAULT =
  /^(?:CAP_)?(?:AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE|NET_RAW|SETFCAP|SETGID|SETPCAP|SETUID|SYS_CHROOT)$/i;

export const capAddOption: SpecOption<string[]> = {
  key: 'TaskTemplate.ContainerSpec.CapabilityAdd',
  check: list(text(40)),
  toDocker: (CapAdd) => ({ HostConfig: { CapAdd } }),
  name: 'cap_add',
  reach: { of: (added) => (added.every((one) => BY_DEFAULT.test(one)) ? 'stack' : 'host') },
};
