/**
 * Writes `recorded.json`: the services that `docker stack deploy` posts for the files of this folder, and of
 * `structures/`. Run it by hand, with the docker command installed: `node test/unit/compose/real/record.ts`.
 * The engine is a small server here, which only answers and notes.
 */
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { FOLDER, readStructure } from '../structures/read.ts';
import { VARIABLES } from './variables.ts';

const here = import.meta.dirname;

const bodyOf = async (request: IncomingMessage): Promise<ServiceSpec> => {
  const parts: Buffer[] = [];
  for await (const part of request) parts.push(part);
  return JSON.parse(Buffer.concat(parts).toString() || '{}');
};

/** Configs and secrets that the client has made; it asks for their ids afterwards. */
const made: { kind: string; ID: string; Spec: ServiceSpec }[] = [];
let services: ServiceSpec[] = [];

const answer = async (request: IncomingMessage): Promise<unknown> => {
  const path = request.url!.replace(/^\/v[\d.]+/, '').replace(/\?.*/, '');
  if (path === '/info') return { Swarm: { LocalNodeState: 'active', ControlAvailable: true } };
  const [, kind = '', name] = path.split('/');
  if (name === 'create') {
    const body = await bodyOf(request);
    if (kind === 'services') services.push(body);
    else made.push({ kind, ID: body.Name, Spec: body });
    return { ID: body.Name, Id: body.Name };
  }
  if (kind === 'configs' || kind === 'secrets') {
    if (name) return made.find((one) => one.kind === kind && one.ID === name);
    // The client asks for those that services use, also for external ones, which exist.
    const { searchParams } = new URL(request.url!, 'http://engine');
    const { name: wanted = {} } = JSON.parse(searchParams.get('filters') ?? '{}');
    return Object.keys(wanted).map((Name) => ({ ID: Name, Spec: { Name } }));
  }
  return kind === 'networks' && name ? { Scope: 'swarm', Name: name } : [];
};

const folder = mkdtempSync(join(tmpdir(), 'shoal-record-'));
const socket = join(folder, 'docker.sock');
const server = createServer(async (request, response) => {
  const found = await answer(request);
  response.writeHead(found === undefined ? 404 : request.method === 'POST' ? 201 : 200, {
    'API-Version': '1.47',
    'content-type': 'application/json',
  });
  response.end(JSON.stringify(found ?? { message: 'not found' }));
}).listen(socket);

/** What Docker's client posts for this file, or its refusal. */
const record = async (cwd: string, file: string, variables: object): Promise<ServiceSpec[] | string> => {
  services = [];
  made.length = 0;
  const flags = ['--detach=true', '--resolve-image=never', '-c', file];
  const env = { ...variables, PATH: process.env['PATH'], DOCKER_CONFIG: folder };
  const fault = await promisify(execFile)(
    'docker',
    ['-H', `unix://${socket}`, 'stack', 'deploy', ...flags, 'st'],
    { cwd, env },
  ).then(
    () => undefined,
    ({ stderr }: { stderr: string }) => stderr.trim(),
  );
  return fault ?? services.sort((a, b) => (a.Name < b.Name ? -1 : 1));
};

const version = execFileSync('docker', ['--version']).toString().trim();
const about = `What \`docker stack deploy\` (${version}) posts for each file, or its refusal. record.ts writes this file.`;
const write = (path: string, cases: object, indent: number): void =>
  writeFileSync(path, `${JSON.stringify({ about, cases }, null, indent)}\n`);

const cases: Record<string, ServiceSpec[] | string> = {};
for (const file of readdirSync(here).filter((name) => name.endsWith('.yml')))
  cases[file] = await record(here, file, VARIABLES);
write(join(here, 'recorded.json'), cases, 1);

/**
 * Only the files that are recorded already, since all would be too much. To add one, write its name with
 * anything there.
 */
const recorded = join(here, '../structures/recorded.json');
const structures: typeof cases = JSON.parse(readFileSync(recorded, 'utf8')).cases;
for (const name of Object.keys(structures)) {
  const { text, env, beside } = readStructure(name);
  const cwd = mkdtempSync(join(folder, 'files-'));
  for (const [path, content] of Object.entries({ ...beside, [name]: text })) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), content);
  }
  const posted = JSON.stringify(await record(cwd, name, env));
  structures[name] = JSON.parse(posted.replaceAll(cwd, FOLDER));
}
write(recorded, structures, 0);
server.close();
rmSync(folder, { recursive: true });
