import type { Rule } from '../rule.ts';
import type { Tree } from '../tree.ts';

const RUNTIME = 'cli/install/runtime/package.json';
const NESTED = 'cli/install/runtime/node_modules/';
const MANIFESTS = ['package.json', RUNTIME, 'site/package.json'];
const LOCK = /(?:^|\/)(?:package-lock|npm-shrinkwrap)\.json$/;
const GROUPS = ['dependencies', 'devDependencies', 'optionalDependencies', 'peerDependencies'];
const EXACT = /^(?:npm:(?:@[\w.-]+\/)?[\w.-]+@)?\d+\.\d+\.\d+(?:-[\w.]+)?$/;

export const packages: Rule = {
  name: 'dependencies are pinned and no lock file has a download address',
  check: (tree) => {
    const pins = MANIFESTS.flatMap((path) =>
      GROUPS.flatMap((group) => Object.entries(objectAt(manifest(tree, path), group))).map(
        ([name, version]) => ({ path, name, version }),
      ),
    );
    const loose = pins.filter(({ version }) => typeof version !== 'string' || !EXACT.test(version));
    const shipped = Object.keys(objectAt(manifest(tree, 'package.json'), 'dependencies'));
    const locks = new Set(['package-lock.json', ...[...tree.keys()].filter((path) => LOCK.test(path))]);
    if (tree.has('site/package.json')) locks.add('site/package-lock.json');
    return {
      faults: [
        ...loose.map(
          ({ path, name, version }) => `${path}: ${name} is "${version}": pin one version exactly`,
        ),
        ...shipped.map((name) => `package.json: ${name} belongs to ${RUNTIME}: npm would install it twice`),
        ...nestedLibraries(tree),
        ...[...locks].flatMap((lock) => lockFaults(tree, lock)),
      ],
      seen: pins.length,
    };
  },
  plants: [
    ...['^2.9.1', '2.9', 'latest', '>=2.0.0', '2.x', 'npm:yaml@^2.9.1', 'github:eemeli/yaml', ''].map(
      (version) => ({
        what: `the version "${version}"`,
        files: { 'package.json': JSON.stringify({ devDependencies: { yaml: version } }) },
        fault: /package\.json: yaml is ".*": pin/,
      }),
    ),
    {
      what: 'a dependency that a package of shoal has built in',
      files: { 'package.json': JSON.stringify({ dependencies: { yaml: '2.9.1' } }) },
      fault: /package\.json: yaml belongs to cli/,
    },
    ...['package-lock.json', 'examples/a/package-lock.json'].map((lock) => ({
      what: `a download address in ${lock}`,
      files: {
        [lock]: JSON.stringify({
          packages: { 'node_modules/yaml': { resolved: 'https://example.com/yaml.tgz' } },
        }),
      },
      fault: /package-lock\.json: node_modules\/yaml names its source/,
    })),
    {
      what: 'a library that the agent cannot import',
      files: { 'package-lock.json': JSON.stringify({ packages: { [`${NESTED}yaml`]: {} } }) },
      fault: /package-lock\.json: the sources would import another version of yaml/,
    },
    { what: 'no lock file', files: { 'package-lock.json': '' }, fault: /package-lock\.json: is missing/ },
  ],
};

/**
 * Finds sources of packages in the lock file. Each machine chooses its own (npm setting
 * omit-lockfile-registry-resolved).
 */
function lockFaults(tree: Tree, lock: string): string[] {
  if (!tree.get(lock)) return [`${lock}: is missing`];
  const locked = objectAt(manifest(tree, lock), 'packages');
  return (
    Object.entries(locked)
      // Links are folders of this project.
      .filter(([, entry]) => Object.hasOwn(Object(entry), 'resolved') && !Object.hasOwn(entry, 'link'))
      .map(([name]) => `${lock}: ${name} names its source: install with omit-lockfile-registry-resolved`)
  );
}

/**
 * The sources import from the root's `node_modules`, where `npm update` may put the version that a test tool
 * needs.
 */
function nestedLibraries(tree: Tree): string[] {
  const paths = Object.keys(objectAt(manifest(tree, 'package-lock.json'), 'packages'));
  const names = paths.filter((path) => path.startsWith(NESTED)).map((path) => path.slice(NESTED.length));
  return names.map(
    (name) =>
      `package-lock.json: the sources would import another version of ${name}: restore the file, and update the other packages by name`,
  );
}

const manifest = (tree: Tree, path: string): unknown => JSON.parse(tree.get(path) || '{}');
const objectAt = (value: unknown, key: string): object => Object(Reflect.get(Object(value), key));
