import { readFileContent } from '../../protocol/model/objects/files/content.ts';
import type { Check } from './check.ts';

/** A container starts only on a host that can read each of its secrets and configs. */
export const filesBeforeStart: Check = {
  name: 'no task starts without its secrets',
  when: 'anytime',
  source: 'rule D12',
  look: () => [],
  asked: (_mesh, _memory, { host, state, op }) =>
    op.op !== 'start'
      ? []
      : (op.container.files ?? [])
          .filter(({ version }) => readFileContent(state, version) === null)
          .map(({ target }) => `${host.name} starts ${op.container.name} without ${target}`),
};
