/**
 * Finds a database that a Docker client adds beside its former name (rule D16). That client sends one service
 * at a time, so nothing else tells a rename from two services of one file.
 */

import { ALLOW_OTHER_WRITERS_LABEL } from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import { shellQuote } from '../../base/text/shell-word.ts';
import { isAbsent } from '../../model/services/deferred.ts';
import { isGlobal } from '../../model/services/read.ts';
import { areDatabasesApart } from '../../model/volumes/database.ts';
import { allowsOtherWriters } from '../../model/volumes/writers.ts';
import { databasesSharedWith, isLasting, startsDatabase } from '../../views/queries/second-server.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

export const secondServerGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    if (held || !isLasting(spec) || isGlobal(spec) || allowsOtherWriters(spec)) return null;
    // A task waits by itself for the server of another stack.
    return databasesSharedWith(state, spec)
      .filter(({ server }) => server.stack === (spec.Labels?.[STACK_LABEL] ?? null))
      .filter(({ server }) => isLasting(server.spec) && !isAbsent(server))
      .filter(({ server }) => startsDatabase(spec, server.spec, []) && startsDatabase(server.spec, spec, []))
      .filter(({ server, volume }) => !areDatabasesApart(spec, server.spec, volume))
      .map(
        ({ server, volume }) =>
          `${server.name} runs the same server on the database in ${volume}, and two of them damage it: run \`docker service rm ${shellQuote(server.name)}\` first, or add the label \`${ALLOW_OTHER_WRITERS_LABEL}=true\` if they are not database servers`,
      );
  });
