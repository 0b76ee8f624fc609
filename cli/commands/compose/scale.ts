/** `shoal compose scale SERVICE=NUMBER...`: as in Compose, this is `up -d --scale` for the named services. */

import { downtimeOption } from '../../follow/wait/settle.ts';
import { parseTarget } from '../arguments/scale-target.ts';
import type { Subcommand } from './subcommand.ts';
import { bringUp } from './up.ts';

export const scale: Subcommand = {
  summary: 'deploy services with another number of replicas',
  define(command, act) {
    command
      .argument('<targets...>', 'SERVICE=NUMBER')
      .option('--no-deps', 'leave the dependencies of the named services alone')
      .addOption(downtimeOption())
      .action((targets: string[], { deps, allowDowntime }: { deps?: boolean; allowDowntime?: boolean }) =>
        act((context, project) => {
          const named = new Set(targets.map((target) => parseTarget(target).service));
          return bringUp(context, project, [...named], {
            scale: targets,
            deps,
            allowDowntime,
            detach: true,
            pull: 'missing',
          });
        }),
      );
  },
};
