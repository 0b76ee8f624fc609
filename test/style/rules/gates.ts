import type { Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { scripts } from '../tree.ts';

/** These change with each release, so a gate that compares with one would close again. */
const MOVING = new Map([
  ['protocol/membership/verdict/level.ts', 'RELEASE_LEVEL'],
  ['protocol/base/formats/releases.ts', 'CURRENT_SHOAL_RELEASE'],
]);

/** These write the level into the record of a host. */
const WRITERS = ['protocol/agent.ts', 'sim/machine/host.ts'];

export const gates: Rule = {
  name: 'a gate names its own level',
  check: (tree) => {
    const files = scripts(tree).filter(([path]) => !path.startsWith('test/') && !WRITERS.includes(path));
    const faults = files.flatMap(([path, text]) => {
      const { imports, code } = sourceOf(path, text);
      const used = imports.flatMap(({ target = '', names }) =>
        names.filter((name) => name === MOVING.get(target)),
      );
      const own = MOVING.get(path);
      if (own && new RegExp(`(?<!const )\\b${own}\\b`).test(code)) used.push(own);
      return used.map(
        (name) => `${path}: uses ${name}, which the next release changes: name the release of the feature`,
      );
    });
    return { faults, seen: files.length };
  },
  plants: [
    {
      what: 'an import of the level',
      files: {
        'agent/gate.ts': "import { RELEASE_LEVEL } from '../protocol/membership/verdict/level.ts';\n",
      },
      fault: /agent\/gate\.ts: uses RELEASE_LEVEL/,
    },
    {
      what: 'a comparison beside the definition',
      files: {
        'protocol/membership/verdict/level.ts':
          'const RELEASE_LEVEL = 2;\nconst isOld = 1 < RELEASE_LEVEL;\n',
      },
      fault: /level\.ts: uses RELEASE_LEVEL/,
    },
  ],
};
