/** Runs dnsperf on the second core, as fast as the server answers or at a fixed rate. */
import { ok, type Result, run } from '../../hosts/run.ts';

const CLIENT_CORE = '1';
/** questions a second when latency is measured, far below the limit of any server */
const CALM_RATE = 5_000;

export interface Rate {
  perSecond: number;
  answered: number;
}

/**
 * Address of a server. `exec` runs a command at the place from which it can be reached; default: this
 * machine.
 */
export interface Target {
  address: string;
  port: number;
  exec?: (argv: readonly string[]) => Promise<Result>;
}

async function ask(
  { address, port, exec = run }: Target,
  file: string,
  seconds: number,
  ...more: string[]
): Promise<string> {
  const to = ['-s', address, '-p', `${port}`, '-d', file, '-l', `${seconds}`];
  return ok(await exec(['taskset', '--cpu-list', CLIENT_CORE, 'dnsperf', ...to, ...more]), 'dnsperf');
}

/** Measures answers a second. Throws if any question fails, since the figure would mean nothing. */
export async function rateOf(target: Target, file: string, seconds: number): Promise<Rate> {
  const said = await ask(target, file, seconds);
  const answered = Number(/NOERROR (\d+) \(100\.00%\)/.exec(said)?.[1]);
  const perSecond = Number(/Queries per second: +([\d.]+)/.exec(said)?.[1]);
  if (!(answered > 0 && perSecond > 0))
    throw new Error(`dnsperf at ${target.address}: not all were answered:\n${said}`);
  return { perSecond, answered };
}

/** 99th percentile of the latency in milliseconds, at `CALM_RATE`. */
export async function p99Of(target: Target, file: string, seconds: number): Promise<number> {
  const said = await ask(target, file, seconds, '-v', '-Q', `${CALM_RATE}`);
  const times = [...said.matchAll(/^> NOERROR .* ([\d.]+)$/gm)].map((match) => Number(match[1]) * 1_000);
  const at = times.toSorted((a, b) => a - b)[Math.floor(times.length * 0.99)];
  if (at === undefined || !/lost: +0 /.test(said))
    throw new Error(`dnsperf at ${target.address}: questions were lost`);
  return at;
}
