/**
 * Finds a project that is deployed under a new name while the old stack still writes its files (rule D16). A
 * built image is named after its stack, so the check before each start cannot tell that both run one program.
 * That check stays as it is, since stacks that share a folder on purpose would block each other after a
 * reboot.
 */

import { hasLiveTasks } from '../../auction/slots/task-hosts.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hasBuiltImage } from '../../model/services/options/built.ts';
import { isOneOff, shortName } from '../../model/services/read.ts';
import { writtenSourcesOf } from '../../model/volumes/of-slot.ts';
import { allowsOtherWriters } from '../../model/volumes/writers.ts';
import { type ChangeGuard, faultsPerService, untouchedServices } from './change.ts';

export const renamedStackGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    const stack = spec.Labels?.[STACK_LABEL];
    if (held || !stack || !hasBuiltImage(spec) || isOneOff({ spec }) || allowsOtherWriters(spec)) return null;
    const key = shortName({ name: spec.Name, stack });
    const twins = untouchedServices(state, change).filter(
      (other) =>
        other.stack !== null &&
        other.stack !== stack &&
        shortName(other) === key &&
        hasBuiltImage(other.spec),
    );
    return twins.map((twin) => {
      const volume = writtenSourcesOf(spec).find((source) => writtenSourcesOf(twin.spec).includes(source));
      if (volume === undefined || !hasLiveTasks(state, twin)) return null;
      return `${twin.name} already writes to ${volume}, and seems to be the same program. If you have renamed the project, run \`${shoalCommand('stack', 'rm', twin.stack!)}\` first, which keeps the data. If both may write there, add \`x-shoal: {allow_other_writers: true}\``;
    });
  });
