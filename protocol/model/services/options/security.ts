import { list, text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';
import type { SpecOption } from './option.ts';
import { NO_NEW_PRIVILEGES_PATTERN } from './privileges.ts';

const PATHS = 'systempaths=unconfined';

/** Security options that `Privileges` has no field for, such as the name of an AppArmor profile. */
export const securityOptOption: SpecOption<string[]> = {
  ...createLabelOption('HostConfig.SecurityOpt', list(text(4_096)), 'security_opt'),
  toDocker: (all) => ({
    HostConfig: {
      SecurityOpt: all.filter((one) => one !== PATHS),
      // Docker's client also turns `systempaths=unconfined` into these two empty lists.
      ...(all.includes(PATHS) && { MaskedPaths: [], ReadonlyPaths: [] }),
    },
  }),
  reach: { of: (all) => (all.every((one) => NO_NEW_PRIVILEGES_PATTERN.test(one)) ? 'stack' : 'host') },
};
