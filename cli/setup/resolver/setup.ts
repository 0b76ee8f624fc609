/**
 * `shoal dns setup`: lets the host's own programs resolve names of the mesh, or undoes that, and shows each
 * change.
 */
import { spawnSync } from 'node:child_process';
import { isIP } from 'node:net';
import type { DnsListeners } from '../../../protocol/base/contract/api.ts';
import { badRequest, CommandError } from '../../base/failure.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { apply, type Edit, type Files, filesBelow } from './files.ts';
import { type Plan, planFor } from './index.ts';
import type { AgentDns } from './resolver.ts';

export interface SetupOptions {
  remove?: boolean;
  dryRun?: boolean;
  root?: string;
}

export async function setUp(context: Context, options: SetupOptions): Promise<void> {
  const { remove = false, dryRun = false, root = '/' } = options;
  const files = filesBelow(root);
  if (!remove) checkNoContainer(files);
  const agent = remove ? null : chooseAgent((await context.call('GET /dns', {})).data);
  const plan = planFor(files, agent);
  if (!dryRun) {
    for (const { edit } of plan.edits) write(edit, root);
    if (root === '/') reload(plan);
  }
  if (context.json) {
    const edits = plan.edits.map(({ edit }) => edit);
    sayJson(context, {
      data: { resolver: plan.resolver.name, edits, obstacles: plan.obstacles, dryRun },
    });
    return;
  }
  context.say(describe(plan, agent, dryRun, context));
  for (const obstacle of plan.obstacles) context.tell(`warning: ${obstacle}`);
}

/**
 * Docker mounts a resolv.conf into each container. A machine made from an image has /.dockerenv, but no such
 * mount.
 */
const DOCKERS_FILE = /\/containers\/[0-9a-f]{64}\/resolv\.conf \/etc\/resolv\.conf /;

function checkNoContainer(files: Files): void {
  if (files.read('/.dockerenv') === null) return;
  const mounts = files.read('/proc/self/mountinfo');
  if (mounts !== null && !DOCKERS_FILE.test(mounts)) return;
  throw badRequest(
    "this is a container, not a host: run the command on the host, or mount the host's / and pass its path with --root",
  );
}

/**
 * Chooses the best address of the agent's DNS: on port 53, which all programs can ask, and on the loopback
 * device, which refuses questions at once while no agent runs.
 */
function chooseAgent({ domain, listen, failed }: DnsListeners): AgentDns {
  const worth = ({ address, port }: DnsListeners['listen'][number]): number =>
    (port === 53 ? 4 : 0) + (address.startsWith('127.') ? 2 : 0) + (address.startsWith('169.254.') ? 1 : 0);
  const [best] = listen.filter(({ address }) => isIP(address) === 4).toSorted((a, b) => worth(b) - worth(a));
  if (best) return { domain, ...best };
  const why = failed.map(({ address, port, reason }) => `${address}:${port}: ${reason}`).join('; ');
  const otherwise = listen.length > 0 ? 'it answers only over IPv6' : 'it was started with --dns none';
  throw badRequest(`this host's agent does not serve DNS (${why || otherwise})`);
}

function write(edit: Edit, root: string): void {
  try {
    apply(root, edit);
  } catch (error) {
    const why = error instanceof Error && 'code' in error ? String(error.code) : String(error);
    const isForRoot = ['EACCES', 'EPERM'].includes(why) && process.getuid?.() !== 0;
    const advice = isForRoot ? 'run this as root' : why;
    throw new CommandError({ code: 'INTERNAL', message: `${edit.path} cannot be written: ${advice}` });
  }
}

/** Makes the resolvers read their changed files. Only a failure of the host's present resolver counts. */
function reload({ resolver, edits }: Plan): void {
  for (const { resolver: told, edit } of edits) {
    const [command, ...args] = told.reload;
    if (command === undefined) continue;
    const { error, status, stderr } = spawnSync(command, args, { encoding: 'utf8' });
    if (status === 0 || told !== resolver) continue;
    const why = error?.message ?? stderr.trim().split('\n').at(-1) ?? '';
    throw new CommandError({
      code: 'INTERNAL',
      message: `${edit.path} was written, but \`${told.reload.join(' ')}\` failed (${why}): run that command yourself`,
    });
  }
}

function describe(plan: Plan, agent: AgentDns | null, dryRun: boolean, { style }: Context): string {
  const { resolver, edits } = plan;
  const lines = edits.flatMap(({ resolver: { reload }, edit }) => [
    style.bold(`${edit.path}${dryRun ? ' would change:' : ''}`),
    ...changes(edit).map((line) => (line.startsWith('+') ? style.good(line) : style.bad(line))),
    ...(reload.length > 0 ? [`then: ${reload.join(' ')}`] : []),
  ]);
  const what = agent
    ? `this host resolves names under ${agent.domain} with its agent, through ${resolver.name}`
    : 'this host does not use the agent to resolve names';
  return [
    ...lines,
    dryRun ? 'nothing was changed' : edits.length === 0 ? `nothing to change: ${what}` : what,
  ].join('\n');
}

/** Lists removed and added lines. Edits never change a part of a line. */
function changes({ before, after }: Edit): string[] {
  const [old, made] = [before, after].map((text) => (text ?? '').split('\n').filter((line) => line !== ''));
  return [
    ...old!.filter((line) => !made!.includes(line)).map((line) => `- ${line}`),
    ...made!.filter((line) => !old!.includes(line)).map((line) => `+ ${line}`),
  ];
}
