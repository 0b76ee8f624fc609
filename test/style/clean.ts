/** A small project without violations. Planted ones are added to it. */
const PACKAGE = {
  name: 'shoal',
  devDependencies: { vitest: '5.1.1', 'fast-check': '4.10.2' },
};

const README = 'What belongs here, what does not, where to add things.\n';

export const CLEAN: Record<string, string> = {
  'package.json': JSON.stringify(PACKAGE),
  'cli/install/runtime/package.json': JSON.stringify({
    dependencies: { commander: '15.1.0', libp2p: '3.3.11', msgpackr: '2.1.3', yaml: '2.9.1' },
  }),
  'package-lock.json': JSON.stringify({
    packages: { 'node_modules/yaml': { version: '2.9.1', integrity: 'sha512-x' } },
  }),
  'README.md': '# shoal\n',
  'agent/README.md': README,
  'agent/loop/README.md': README,
  'agent/loop/loop.ts':
    "import { step } from '../../protocol/agent.ts';\nexport const turn = (): number => step();\n",
  'agent/loop/limits.ts':
    'const MAX_TURNS = 3;\nexport const limits = { ...(MAX_TURNS > 0 && { turns: MAX_TURNS }) };\n',
  'agent/main.ts': [
    "import { createServer } from 'node:http';",
    "import { createLibp2p } from 'libp2p';",
    "import { turn } from './loop/loop.ts';",
    'createServer(() => {',
    '  turn();',
    '});',
    'createLibp2p();',
  ].join('\n'),
  'cli/README.md': README,
  'cli/commands/README.md': README,
  'cli/install/README.md': README,
  'cli/commands/index.ts': "export const COMMANDS = { ps: () => import('./ps.ts') };\n",
  'cli/commands/ps.ts': [
    "import { Command } from 'commander';",
    "import type { TaskInfo } from '../../protocol/base/contract/api.ts';",
    "export const define: CommandModule['define'] = (task: TaskInfo) => new Command(task);",
  ].join('\n'),
  'protocol/README.md': README,
  'protocol/base/README.md': README,
  'protocol/rows/README.md': README,
  'protocol/RULES.md': '**C1** A claim is a row.\n',
  'protocol/agent.ts': [
    '/** A Date or Math.random in a comment, "process.env" or \'async\' in a string are no fault. */',
    "import { KINDS } from './rows/records/index.ts';",
    "export const step = (): number => 'Date.now() TO-DO'.length + KINDS.host.order + /async Date/.source.length;",
  ].join('\n'),
  'protocol/base/contract/api.ts': 'export interface TaskInfo {\n  name: string;\n}\n',
  'protocol/rows/records/host.ts': [
    "import type { Kinds } from './index.ts';",
    'export const host: RecordKind<Kinds> = { order: 1 };',
  ].join('\n'),
  'protocol/rows/records/index.ts':
    "import { host } from './host.ts';\nexport const KINDS = { host };\nexport type Kinds = typeof KINDS;\n",
  'protocol/base/wire/codec.ts': "import { pack } from 'msgpackr';\nexport const encode = pack;\n",
  'sim/README.md': README,
  'sim/checks/index.ts': "import { kept } from './kept.ts';\nexport const CHECKS = [kept];\n",
  'sim/checks/kept.ts': "export const kept: Check = { name: 'kept', source: 'rule C1' };\n",
  'sim/world/world.ts':
    "import { turn } from '../../agent/loop/loop.ts';\nimport { step } from '../../protocol/agent.ts';\nturn();\nstep();\n",
  'test/README.md': README,
  'test/unit/agent.test.ts': [
    "import * as fc from 'fast-check';",
    "import { expect, test } from 'vitest';",
    "import { encode } from '../../protocol/base/wire/codec.ts';",
    "import { CHECKS } from '../../sim/checks/index.ts';",
    'test(encode, () => expect(fc).toBe(CHECKS));',
  ].join('\n'),
};
