/**
 * A command logs in to a host once. The real sshd counts the logins, and a script answers in place of the
 * agent.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Client, createClient } from '../../cli/connection/client/client.ts';
import { readSshAddress } from '../../cli/connection/ssh/address.ts';
import { CONNECTED_BANNER } from '../../cli/connection/ssh/connection.ts';
import { endLogins } from '../../cli/connection/ssh/logins.ts';
import { sshTransport } from '../../cli/connection/ssh/transport.ts';
import { LAUNCHER } from './hosts.ts';
import { type Sshd, startSshd, withoutSshd } from './sshd.ts';

/** Its parent is the process of our sshd that serves the login. */
const AGENT = String.raw`#!/bin/sh
echo $PPID >"$0.parent"
printf '${CONNECTED_BANNER}'
while read -r line; do
  case $line in
    GET*/events*) printf 'HTTP/1.1 200 OK\r\n\r\n{"kind":"gap","text":""}\n' ;;
    GET*) printf 'HTTP/1.1 200 OK\r\nContent-Length: 25\r\n\r\n{"data":1,"freshness":{}}' ;;
  esac
done
`;

const ping = (client: Client) => client.call('GET /ping', { deadlineMs: 60_000 });
const follow = (client: Client) =>
  client
    .events({ query: { follow: true }, deadlineMs: 60_000 })
    [Symbol.asyncIterator]()
    .next();
const times = (count: number, act: () => Promise<unknown>) => Promise.all(Array.from({ length: count }, act));

describe.skipIf(withoutSshd)('a command by ssh', () => {
  let sshd: Sshd;
  let dir: string;
  const servingPid = (): number => Number(readFileSync(join(dir, 'shoal.parent'), 'utf8'));

  async function loginsOf(
    command: (client: Client) => Promise<unknown>,
    connectSeconds = 60,
  ): Promise<number> {
    const env = { ...sshd.env };
    const before = sshd.logins();
    const client = createClient(sshTransport(readSshAddress(sshd.address, '-H'), env, connectSeconds));
    try {
      await command(client);
      return sshd.logins() - before;
    } finally {
      client.close();
      await endLogins(env);
    }
  }

  beforeEach(async () => {
    dir = mkdtempSync(join(tmpdir(), 'shoal-logins-'));
    writeFileSync(join(dir, 'shoal'), AGENT, { mode: 0o755 });
    sshd = await startSshd({ PATH: `${dir}:/usr/bin:/bin`, HOME: dir });
  });
  afterEach(async () => {
    vi.restoreAllMocks();
    await sshd.close();
    // A script that is just starting may still note its parent in this folder.
    rmSync(dir, { recursive: true, maxRetries: 10 });
  });

  it('logs in once, however many requests it sends', async () => {
    const bursts = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 4 });
    const law = fc.property(bursts, fc.nat(2), async (sizes, streams) => {
      const ask = async (client: Client) => {
        for (const size of sizes) await times(size, () => ping(client));
      };
      expect(
        await loginsOf((client) => Promise.all([ask(client), times(streams, () => follow(client))])),
      ).toBe(1);
    });
    await fc.assert(law, { seed: 1, numRuns: 4, endOnFailure: true });
  });

  it('shares a second login among the streams that do not fit, so that none has to wait', async () => {
    expect(await loginsOf((client) => times(14, () => follow(client)).then(() => ping(client)))).toBe(2);
  });

  it("uses the user's shared connection, and leaves it open", async () => {
    appendFileSync(sshd.config, `ControlMaster auto\nControlPath ${dir}/%p\nControlPersist 60\n`);
    const ask = (client: Client) => times(3, () => ping(client));
    const logins = [await loginsOf(ask), await loginsOf(ask)];
    execFileSync('ssh', ['-O', 'exit', sshd.address], { env: sshd.env, stdio: 'ignore' });
    expect(logins).toEqual([1, 0]);
  });

  it('gives up a login that has gone silent', async () => {
    // ssh takes the first value of an option, so the short timeout does not apply to new logins.
    const patient = `#!/bin/sh\nPATH=${sshd.env.PATH}\nexec ssh -o ConnectTimeout=60 "$@"\n`;
    writeFileSync(join(dir, 'ssh'), patient, { mode: 0o755 });
    sshd.env.PATH = dir;
    const command = async (client: Client) => {
      await follow(client);
      const pid = servingPid();
      process.kill(pid, 'SIGSTOP');
      await ping(client).finally(() => process.kill(pid, 'SIGCONT'));
    };
    expect(await loginsOf(command, 2)).toBe(2);
  });

  it('repeats a refused login only after ten seconds, and names the rule of ufw', async () => {
    const refusing = `#!/bin/sh\ncase "$*" in *__connect) echo >>${dir}/tries ;; esac\necho 'ssh: Connection refused' >&2; exit 255\n`;
    writeFileSync(join(dir, 'ssh'), refusing, { mode: 0o755 });
    sshd.env.PATH = dir;
    const now = vi.spyOn(performance, 'now');
    await loginsOf(async (client) => {
      for (let second = 0; second < 30; second++) {
        now.mockReturnValue(second * 1000);
        await times(2, () => expect(ping(client)).rejects.toThrow(/ufw limit.*ControlPersist/));
      }
    });
    expect(readFileSync(join(dir, 'tries'))).toHaveLength(3);
  });

  it('leaves no login behind when it is killed', async () => {
    const env = { ...process.env, ...sshd.env, TMPDIR: dir };
    const command = spawn(LAUNCHER, ['-H', sshd.address, 'events', '--follow', '--json'], { env });
    onTestFinished(() => void command.kill());
    await once(command.stdout, 'data');
    const sockets = () => readdirSync(dir).filter((name) => /^shoal-\w{6}$/.test(name));
    expect(sockets()).toHaveLength(1);
    command.kill('SIGKILL');
    await expect.poll(sockets).toEqual([]);
    await expect.poll(() => readdirSync('/proc')).not.toContain(String(servingPid()));
  });
});
