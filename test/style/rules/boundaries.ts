import { isBuiltin } from 'node:module';
import type { Rule } from '../rule.ts';
import { type Import, type Source, sourceOf } from '../source.ts';
import { scripts, type Tree, topOf } from '../tree.ts';

interface Border {
  /** project files it may import */
  files: (path: string) => boolean;
  /** packages it may import; undefined: all in RUNTIME */
  packages?: string[];
  noNode?: true;
}

/** files that the command line shares with the agent: the routes with their types, and pure helpers */
const SHARED = /^protocol\/base\/(contract|failures|formats|text|wait|words)\//;

/** the package's manifest, from which the version is read */
const MANIFEST = 'package.json';
/** dependencies that a package of shoal contains; the root's `package.json` has only those for development */
const RUNTIME = 'cli/install/runtime/package.json';

const within =
  (...folders: string[]) =>
  (path: string): boolean =>
    folders.includes(topOf(path));

/**
 * The console's page runs in a browser, and shares only its messages and routes with its server, and `words/`
 * with the command line.
 */
const PAGE = 'cli/console/page/';
const PAGE_BORDER: Border = {
  files: (path) => /^cli\/(base\/words\/|console\/(page\/|[^/]+$))/.test(path) || SHARED.test(path),
  packages: ['@preact/signals', '@xterm/addon-fit', '@xterm/xterm', 'preact', 'uplot'],
  noNode: true,
};

const BORDERS: Record<string, Border> = {
  // The command line imports few packages, since libp2p and others would slow down its start.
  cli: {
    // The calendar loads its library only for a compose file that has a schedule. Only `deploy --check` loads
    // the offline check.
    files: (path) =>
      within('cli')(path) ||
      SHARED.test(path) ||
      ['agent/base/system/calendar.ts', 'agent/features/offline-check.ts'].includes(path),
    packages: ['@balena/dockerignore', 'commander', 'p-limit', 'rolldown', 'tar-stream', 'ws', 'yaml', 'zod'],
  },
  // The agent starts the published console as a process of its own.
  agent: {
    files: (path) =>
      within('agent', 'protocol')(path) || [MANIFEST, 'cli/console/server/published.ts'].includes(path),
  },
  sim: {
    files: (path) =>
      within('sim', 'protocol')(path) ||
      ['agent/loop/loop.ts', 'agent/base/system/calendar.ts'].includes(path),
    packages: [],
  },
  protocol: { files: within('protocol'), packages: [], noNode: true },
  test: { files: within('test', 'agent', 'cli', 'protocol', 'sim') },
};

export const boundaries: Rule = {
  name: 'each folder imports only what it may',
  check: (tree) => {
    const sources = scripts(tree, ...Object.keys(BORDERS)).map(([path, text]) => sourceOf(path, text));
    const faults = sources.flatMap((source) => source.imports.flatMap((found) => judge(tree, source, found)));
    return { faults, seen: sources.reduce((sum, source) => sum + source.imports.length, 0) };
  },
  plants: [
    plant('cli', 'agent', 'cli/client.ts', "import { turn } from '../agent/loop/loop.ts';"),
    plant('cli', 'protocol/agent.ts', 'cli/client.ts', "import type { step } from '../protocol/agent.ts';"),
    plant('cli', 'libp2p', 'cli/client.ts', "import { createLibp2p } from 'libp2p';"),
    plant('the page', 'node:fs', `${PAGE}a.tsx`, "import 'node:fs';"),
    plant('the page', 'cli', `${PAGE}a.tsx`, "import '../../commands/ps.ts';"),
    plant('agent', 'cli', 'agent/api.ts', "import { COMMANDS } from '../cli/commands/index.ts';"),
    plant('sim', 'agent/main.ts', 'sim/host.ts', "import '../agent/main.ts';"),
    plant('sim', 'libp2p', 'sim/host.ts', "const node = await import('libp2p');"),
    plant('protocol', 'agent', 'protocol/auction/a.ts', "export { turn } from '../../agent/loop/loop.ts';"),
    plant('protocol', 'node:fs', 'protocol/a.ts', "import { readFileSync } from 'node:fs';"),
    plant('protocol', 'fs', 'protocol/a.ts', "import type { Stats } from 'fs';"),
    plant('protocol', 'msgpackr', 'protocol/a.ts', "import { pack } from 'msgpackr';"),
    plant('protocol', 'test', 'protocol/a.ts', "type T = typeof import('../test/unit/agent.test.ts');"),
    plant(
      'agent',
      'test',
      'agent/thread.ts',
      "new Worker(new URL('../test/unit/agent.test.ts', import.meta.url));",
    ),
    {
      what: 'a package that no manifest names',
      files: { 'agent/a.ts': "import express from 'express';\n" },
      fault: /agent\/a\.ts:1: 'express' is no dependency/,
    },
    {
      what: 'a development package in what is shipped',
      files: { 'agent/a.ts': "import fc from 'fast-check/lib';\n" },
      fault: /agent\/a\.ts:1: 'fast-check\/lib' is no dependency/,
    },
    {
      what: 'a file that is not there',
      files: { 'agent/a.ts': "\n\nimport { gone } from './gone.ts';\n" },
      fault: /agent\/a\.ts:3: .*gone\.ts does not exist/,
    },
  ],
};

function plant(folder: string, of: string, path: string, text: string): Rule['plants'][number] {
  return {
    what: `${folder} -> ${of}`,
    files: { [path]: `${text}\n` },
    fault: new RegExp(`${path}:1: .*may not import`),
  };
}

function judge(tree: Tree, source: Source, found: Import): string[] {
  const top = topOf(source.path);
  const border = source.path.startsWith(PAGE) ? PAGE_BORDER : BORDERS[top];
  const at = `${source.path}:${found.line}`;
  if (!border) return [];
  if (found.target !== undefined) {
    if (/\.(tsx?|css)$/.test(found.target) && !tree.has(found.target))
      return [`${at}: ${found.target} does not exist`];
    return border.files(found.target) ? [] : [`${at}: ${top}/ may not import ${found.target}`];
  }
  if (isBuiltin(found.specifier))
    return border.noNode ? [`${at}: ${top}/ may not import ${found.specifier}`] : [];
  return judgePackage(tree, source, found.specifier, border).map((fault) => `${at}: ${fault}`);
}

function judgePackage(tree: Tree, source: Source, specifier: string, border: Border): string[] {
  const top = topOf(source.path);
  const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/');
  const isCodec = name === 'msgpackr' && source.path.startsWith('protocol/base/wire/');
  if (border.packages && !border.packages.includes(name) && !isCodec)
    return [`${top}/ may not import ${specifier}`];
  const names = (manifest: string, group: string): boolean =>
    Object.hasOwn(Object(Reflect.get(JSON.parse(tree.get(manifest) ?? '{}'), group)), name);
  const isNamed =
    names(RUNTIME, 'dependencies') ||
    names(RUNTIME, 'optionalDependencies') ||
    (top === 'test' && names(MANIFEST, 'devDependencies'));
  return isNamed ? [] : [`'${specifier}' is no dependency in ${RUNTIME}: add it there, pinned`];
}
