/** Finds a port or domain that is granted to another stack, which may want it back (rule A10). */
import {
  AUTO_PORT,
  bareGrantName,
  grantCommand,
  grantSubject,
  grantText,
} from '../../base/formats/grants.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import { exclusiveGrants, servicesUsingGrant, storedGrants } from '../../views/queries/grants.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

export const grantClashGuard: ChangeGuard = (state, change) => {
  const granted = Map.groupBy(storedGrants(state), grantSubject);
  return faultsPerService(change, ({ spec }) =>
    exclusiveGrants(spec).map((wanted) => {
      const holders = granted.get(grantSubject(wanted)) ?? [];
      const isOwn = holders.some(({ stack }) => stack === spec.Labels?.[STACK_LABEL]);
      if (isOwn || (wanted.kind === 'port' && bareGrantName(wanted).startsWith(AUTO_PORT))) return null;
      // The guards of ports and domains judge those that are in use.
      const idle = holders.find((one) =>
        servicesUsingGrant(state, one).every(({ stack }) => stack !== one.stack),
      );
      if (!idle) return null;
      const command = grantCommand('revoke', idle.stack, [idle]);
      return `${grantText(idle)} is reserved for the stack ${idle.stack}: choose another, or free it as an admin with ${command}`;
    }),
  );
};
