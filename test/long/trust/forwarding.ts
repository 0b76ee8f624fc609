// Runs `shoal forward` on a laptop, whose hosts have a real sshd.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { findSshd } from '../../cli/sshd-program.ts';
import { usersFlags } from '../../cli/user-socket.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, type Host, ok } from '../../hosts/bed.ts';
import { createLaptop, type Laptop } from '../../hosts/laptop.ts';
import { formMesh } from '../../hosts/mesh.ts';
import { deploy, untilAllAlive } from '../../hosts/scenario.ts';

const SHOAL = join(REPO, 'cli/shoal');
export const ON_H2 = { placement: { constraints: ['node.hostname==h2'] } };

/** shoal is not installed on the host, so sshd runs the checkout's command. */
async function startSshd(bed: Bed, { index, dir, shoalSocket }: Host, laptop: Laptop): Promise<void> {
  const sshd = await findSshd();
  if ('why' in sshd) throw new Error(sshd.why);
  const settings = [
    `HostKey=${laptop.dir}/host`,
    `AuthorizedKeysFile=${laptop.dir}/user.pub`,
    'AuthenticationMethods=publickey',
    `ForceCommand=${SHOAL} __connect --socket ${shoalSocket}`,
  ];
  const flags = ['-f', '/dev/null', '-E', '/run/sshd.log', ...settings.flatMap((one) => ['-o', one])];
  ok(await bed.exec(index, ['mkdir', '-p', '/run/sshd']));
  ok(await bed.exec(index, [...sshd.commandIn(dir), ...flags]));
}

/** Forms a mesh, deploys the file as the stack `shop`, and returns a laptop that can log in as root. */
export async function startShop(bed: Bed, file: object): Promise<Laptop> {
  const laptop = await createLaptop(join(bed.host(1).dir, '../laptop'));
  for (const host of bed.hosts()) await startSshd(bed, host, laptop);
  await Promise.all(
    bed.hosts().map(({ index, dir }) => bed.startAgent(index, { extraFlags: usersFlags(dir) })),
  );
  await formMesh(bed);
  await untilAllAlive(bed);
  await deploy(bed, 1, 'shop', JSON.stringify(file), '--timeout', '3m');
  return laptop;
}

export interface Forward {
  port: number;
  /** Presses Ctrl-C, and returns the exit code. */
  stop(): Promise<number | null>;
}

/** `agent`: the flags that select it */
export async function forward(
  laptop: Laptop,
  agent: string[],
  target: string,
  port: number,
): Promise<Forward> {
  const args = [...agent, '--json', 'forward', target, `0:${port}`];
  const child = spawn(SHOAL, args, { env: laptop.env, stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const stop = async (): Promise<number | null> => {
    child.kill('SIGINT');
    await exited;
    return child.exitCode;
  };
  for await (const line of createInterface(child.stdout)) {
    const { localPort, error } = JSON.parse(line);
    if (error) throw Object.assign(new Error(error.message), { code: error.code });
    return { port: localPort, stop };
  }
  throw new Error('shoal forward has ended without an answer');
}
