// An operator, who types commands on some host. Each goes into the history, with the facts that it claims.
import { join } from 'node:path';
import { type Host, until } from '../hosts/bed.ts';
import { HEAL_MS, messageOf } from '../hosts/run.ts';
import { live } from '../hosts/scenario.ts';
import { shoalOf } from '../long/upgrade/released.ts';
import { type Command, PORTS } from './history.ts';
import type { World } from './world.ts';

const SHOP = join(import.meta.dirname, 'shop');
/** Each command must end by itself within this time. */
const LONGEST_MS = 420_000;
/** the code of a command that was killed, or could not start since its host is off */
const KILLED = 137;

export interface Wish extends Partial<Pick<Command, 'claims' | 'restores'>> {
  /** default: any host whose agent runs */
  on?: Host;
  env?: Record<string, string>;
  /** presses Ctrl-C after so many seconds */
  interruptAt?: number;
}

export type Choose = <T>(among: readonly T[]) => T;

export interface Operator {
  /** Runs `shoal` with these words, which are split at spaces. */
  shoal(words: string, wish?: Wish): Promise<Command>;
  /** Deploys a release of the shop, and leaves the rest as it was last seen. */
  deploy(stack: string, release: string, wish?: Wish): Promise<Command>;
}

export function operatorOf(world: World, pick: Choose): Operator {
  const { bed, history } = world;
  async function shoal(words: string, { claims = {}, restores, on, env = {}, interruptAt }: Wish = {}) {
    const host = on ?? (await until('an agent runs', HEAL_MS, () => pick(live(bed))));
    const timeout = interruptAt ? ['timeout', '--preserve-status', '--signal', 'INT', `${interruptAt}`] : [];
    // Today's command refuses an older agent.
    const program = world.older.has(host.name) ? shoalOf() : 'shoal';
    const argv = [...timeout, program, ...words.split(' ')];
    const at = Date.now();
    const type = async () => bed.exec(host.index, argv, { cwd: SHOP, env, timeoutMs: LONGEST_MS });
    const { code, stdout, stderr } = await type().catch((error) => ({
      code: KILLED,
      stdout: '',
      stderr: messageOf(error),
    }));
    const command: Command = {
      ...{
        at,
        end: Date.now(),
        host: host.name,
        line: argv.join(' '),
        claims,
        ...(restores && { restores }),
      },
      code: code === KILLED ? null : code,
      output: `${stdout}${stderr}`.trim(),
    };
    history.commands.push(command);
    return command;
  }
  function deploy(stack: string, release: string, wish: Wish = {}): Promise<Command> {
    const { facts, store, registry } = world;
    const replicas = facts[`replicas:${stack}`] ?? (stack === 'production' ? '4' : '2');
    const token = facts[`token:${stack}`] ?? 'first';
    const env = {
      ...{ STACK: stack, RELEASE: release, PORT: `${PORTS[stack]}`, REPLICAS: replicas, TOKEN: token },
      ...{ BACKUPS: store.to, BACKUP_PASSWORD: 'only-for-tests', BACKUP_KEYS: store.credentials },
      REGISTRY: registry.address,
      FAILURE_ACTION: stack === 'staging' ? 'rollback' : 'pause',
    };
    const claims = {
      [`release:${stack}`]: release,
      [`replicas:${stack}`]: replicas,
      [`token:${stack}`]: token,
    };
    return shoal(`deploy ${stack}`, { ...wish, env, claims });
  }
  return { shoal, deploy };
}
