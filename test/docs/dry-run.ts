/**
 * Runs the real `shoal deploy --dry-run` in a folder. The core plans the deploy on a simulated mesh, so no
 * Docker is needed. Files and secrets that the reader of a page has to provide are made first.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { VERSION } from '../../agent/base/system/version.ts';
import { decodeFileInput } from '../../agent/features/inputs/file-input.ts';
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import type { ApiRoutes } from '../../protocol/base/contract/api.ts';
import { dryRunDeploy } from '../../protocol/control/commands/dry-run.ts';
import { isFailure } from '../../protocol/model/services/find.ts';
import { tagsToResolve } from '../../protocol/views/queries/tags.ts';
import { commandOk, type Mesh, stateOf } from '../../sim/mesh/mesh.ts';
import { startFakeAgent } from '../cli/fake-agent.ts';
import { shoal } from '../cli/run.ts';
import { hostOf, readyMesh } from '../unit/mesh/scenario.ts';

/** Labels of the three hosts, for the constraints in the docs. */
const LABELS = (index: number): Record<string, string> => ({ disk: 'ssd', zone: `zone${index}` });

/** The answer of a registry for each tag. */
const IN_REGISTRY = { digest: `sha256:${'0'.repeat(64)}` };

interface Declared {
  file?: string;
  name?: string;
  external?: boolean;
}

/** The parts of a compose file that refer to something outside of it. */
export interface Project {
  'x-shoal'?: { site?: string };
  services?: Record<
    string,
    { env_file?: string | (string | { path: string })[]; build?: string | { context?: string } }
  >;
  secrets?: Record<string, Declared | null>;
  configs?: Record<string, Declared | null>;
  networks?: Record<string, Declared | null>;
}

export function filesOf({ services = {}, secrets, configs }: Project): string[] {
  const ofServices = Object.values(services).flatMap(({ env_file = [], build }) => [
    ...[env_file].flat().map((entry) => (typeof entry === 'string' ? entry : entry.path)),
    ...(build ? [join(typeof build === 'string' ? build : (build.context ?? '.'), 'Dockerfile')] : []),
  ]);
  const declared = [secrets, configs].flatMap((all) => Object.values(all ?? {}));
  return [...ofServices, ...declared.flatMap((one) => one?.file ?? [])];
}

function storeExternal(mesh: Mesh, project: Project): void {
  for (const kind of ['secret', 'config'] as const)
    for (const [key, declared] of Object.entries(project[`${kind}s`] ?? {})) {
      const file = { kind, name: declared?.name ?? key, bytes: Uint8Array.of(120), isFolder: false };
      if (declared?.external) commandOk(mesh, hostOf(mesh, 1), { command: 'setFile', file, stack: null });
    }
}

export function planOn(mesh: Mesh, body: unknown): unknown {
  const { stack = null, services, files = [] } = body as ApiRoutes['POST /deploy/plan']['body'];
  const wanted = { command: 'deploy' as const, stack, services, files: files.map(decodeFileInput) };
  const state = stateOf(hostOf(mesh, 1));
  const tags = Object.fromEntries(tagsToResolve(state, wanted).map(({ image }) => [image, IN_REGISTRY]));
  const plan = dryRunDeploy(state, { ...wanted, tags });
  return isFailure(plan) ? { error: plan } : plan;
}

/** Notes that mean a mistake in the docs, such as a misspelt setting of `x-shoal`. */
const MISTAKE = /no effect here|is not set/;

const externalNetworks = ({ networks = {} }: Project): string[] =>
  Object.entries(networks).flatMap(([key, network]) => (network?.external ? (network.name ?? key) : []));

/**
 * Returns the output if the dry run fails, finds no host for a task or notes a mistake; else ''. `isProvided`
 * tells whether the reader is asked to make a file that is missing.
 */
export async function dryRunFault(
  folder: string,
  file: string,
  isProvided: (path: string) => boolean,
): Promise<string> {
  const project: Project = parse(readFileSync(join(folder, file), 'utf8'), {
    merge: true,
    logLevel: 'error',
  });
  for (const path of filesOf(project).filter(isProvided)) {
    const whole = join(folder, path);
    if (!whole.startsWith(`${folder}/`) || existsSync(whole)) continue;
    mkdirSync(dirname(whole), { recursive: true });
    writeFileSync(whole, '# made by the reader\n');
  }
  const layout = project['x-shoal']?.site ? { home: ['h3'] } : { labels: LABELS };
  const mesh = readyMesh(3, { range: parseAddressRange('10.208.0.0/12')!, ...layout });
  storeExternal(mesh, project);
  const value = { allow: ['192.0.2.1'], users: [], ask: null, headers: [] };
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'access-rule', name: 'staff', value });
  const agent = await startFakeAgent({
    'GET /ping': () => ({ host: 'alpha', mesh: 'm', version: VERSION }),
    'GET /services': () => [],
    'GET /networks': () => externalNetworks(project).map((name) => ({ name, services: [] })),
    'POST /deploy/local-files': () => ({ notes: [] }),
    'POST /deploy/plan': ({ body }) => planOn(mesh, body),
  });
  try {
    // This PATH has no `docker`, so the images of this machine do not count.
    const around = { socket: agent.socket, cwd: folder, env: { PATH: folder } };
    const { code, out, err } = await shoal(['deploy', '--dry-run', '-f', file], around);
    return code === 0 && !MISTAKE.test(err) ? '' : `exit code ${code}\n${err}${out}`;
  } finally {
    await agent.close();
  }
}
