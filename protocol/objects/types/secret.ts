/** A config that is encrypted. A worker reads only the versions that its tasks may need. */
import { MOST_BYTES } from '../../contract/files.ts';
import { usesOf } from '../../files/uses.ts';
import type { HostId } from '../../identity.ts';
import { describeHost } from '../../services/constraints/describe.ts';
import { isMet, parseConstraint } from '../../services/constraints/parse.ts';
import type { Service } from '../../services/read.ts';
import type { State } from '../../state.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';
import { content as shape } from './shapes.ts';

const mayNeed = (state: State, host: HostId, id: string): boolean =>
  [...state.services.values()].some(
    (service) => usesOf(service.spec).some((use) => use.id === id) && meetsConstraints(state, host, service),
  );

function meetsConstraints(state: State, host: HostId, { constraints }: Service): boolean {
  const described = describeHost(state, host);
  return constraints.every((text) => {
    const parsed = parseConstraint(text);
    return !('why' in parsed) && isMet(parsed, described);
  });
}

export const secret: ObjectType<ReturnType<typeof shape>> = {
  type: 'secret',
  shape,
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: mayNeed,
  wakes: 'services',
  isInBackups: true,
  mostBytes: MOST_BYTES.secret,
  format: 'file',
};
