import { list, text } from '../../../base/wire/shape.ts';
import { created } from './created.ts';
import type { Option } from './option.ts';
import { NO_NEW_PRIVILEGES } from './privileges.ts';

const PATHS = 'systempaths=unconfined';

/** Security options that `Privileges` has no field for, such as the name of an AppArmor profile. */
export const security: Option<string[]> = {
  ...created('HostConfig.SecurityOpt', list(text(4_096)), 'security_opt'),
  toDocker: (all) => ({
    HostConfig: {
      SecurityOpt: all.filter((one) => one !== PATHS),
      // Docker's client also turns `systempaths=unconfined` into these two empty lists.
      ...(all.includes(PATHS) && { MaskedPaths: [], ReadonlyPaths: [] }),
    },
  }),
  reach: { of: (all) => (all.every((one) => NO_NEW_PRIVILEGES.test(one)) ? 'stack' : 'host') },
};
