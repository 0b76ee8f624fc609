/** Deploys a project with the command and the core of the previous release, and then upgrades the hosts. */

import { rmSync } from 'node:fs';
import { decodeFileInput } from '../../../agent/features/inputs/file-input.ts';
import type { ApiRoutes } from '../../../protocol/base/contract/api.ts';
import type { DeployCommand } from '../../../protocol/base/input.ts';
import type * as Tags from '../../../protocol/views/queries/tags.ts';
import * as todaysHost from '../../../sim/machine/host.ts';
import * as todaysMesh from '../../../sim/mesh/mesh.ts';
import type * as Search from '../../../sim/workload/search.ts';
import type * as Fake from '../../cli/fake-agent.ts';
import type * as Run from '../../cli/run.ts';
import { loadFrom, PREVIOUS, unpackPrevious } from '../../previous.ts';

export type PreviousRelease = typeof todaysHost &
  typeof todaysMesh &
  typeof Search &
  typeof Tags &
  typeof Fake &
  typeof Run & { close(): void };

export function openPreviousRelease(): PreviousRelease {
  const helpers = ['test/cli/run.ts', 'test/cli/fake-agent.ts'];
  const folder = unpackPrevious('agent', 'cli', 'protocol', 'sim', ...helpers);
  const core = ['sim/machine/host.ts', 'sim/mesh/mesh.ts', 'sim/workload/search.ts'];
  return {
    ...loadFrom<PreviousRelease>(folder, ...helpers, ...core, 'protocol/views/queries/tags.ts'),
    close: () => rmSync(folder, { recursive: true, force: true }),
  };
}

/** Returns what `shoal deploy` sends to its agent, or else why it sends nothing. */
async function requestOf(previous: PreviousRelease, cwd: string): Promise<DeployCommand | string> {
  let sent: ApiRoutes['POST /deploy']['body'] | undefined;
  const agent = await previous.startFakeAgent({
    'GET /ping': () => ({ host: 'h1', mesh: 'm', version: PREVIOUS.name }),
    'GET /services': () => [],
    'GET /networks': () => [],
    'POST /deploy/local-files': () => ({ notes: [] }),
    'POST /deploy/live-folders': () => [],
    'POST /deploy': ({ body }) => {
      sent = body as typeof sent;
      return previous.refuse('BAD_REQUEST', 'the test takes over');
    },
  });
  const { err } = await previous.shoal(['deploy', '-d'], { socket: agent.socket, cwd, env: { PATH: cwd } });
  await agent.close();
  if (!sent) return err;
  const { stack = null, files = [], stackFile: _, ...rest } = sent;
  return { command: 'deploy', stack, ...rest, files: files.map(decodeFileInput) };
}

/** Returns why the previous release refuses the project, or null. */
export async function deployWithPrevious(
  previous: PreviousRelease,
  mesh: todaysMesh.Mesh,
  cwd: string,
  digestOf: (image: string) => string,
): Promise<string | null> {
  const wanted = await requestOf(previous, cwd);
  if (typeof wanted === 'string') return wanted;
  const host = mesh.hosts[0]!;
  const queries = previous.tagsToResolve(previous.stateOf(host), wanted);
  const tags = Object.fromEntries(queries.map(({ image }) => [image, { digest: digestOf(image) }]));
  const answer = previous.command(mesh, host, previous.withFindings(mesh, host, { ...wanted, tags }));
  previous.runUntilTrue(mesh, 10_000, () => answer.result !== null);
  return answer.result?.ok ? null : (answer.result?.failure.message ?? 'no answer');
}

export function upgradeHosts(previous: PreviousRelease, mesh: todaysMesh.Mesh): void {
  for (const host of mesh.hosts) {
    previous.killAgent(host);
    todaysHost.startAgent(host);
    todaysMesh.runFor(mesh, 5_000);
  }
}
