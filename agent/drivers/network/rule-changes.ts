/**
 * Reports changes of the kernel's firewall as they happen, by one `nft monitor`, which costs nothing while
 * nothing changes.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { NFT_PORTS_TABLE, NFT_TABLE } from '../../base/system/link-names.ts';

/** One reload of a firewall may be many transactions: they are reported together. */
const GATHER_MS = 100;
/** Shortest pause between reports: some programs change rules all the time, such as fail2ban under attack. */
const PAUSE_MS = 2_000;

/**
 * Matches changes that Docker makes with every container. Changes of DOCKER-USER and of the jump to it may
 * call for a move of our rules.
 */
const DAILY_OF_DOCKER =
  /^(?!.*DOCKER-USER)\w+ (?:rule|chain) ip6? (?:filter (?:DOCKER\S*|FORWARD)|nat (?:DOCKER|POSTROUTING)|raw PREROUTING)\b/;
const OURS = new RegExp(`^\\w+ \\w+ (?:ip|bridge|netdev) ${NFT_TABLE}\\b`);
/** Matches our own programming, which makes the table before it deletes it. */
const PROGRAMMED = new RegExp(`^add table (?:ip|netdev) (?:${NFT_TABLE}|${NFT_PORTS_TABLE})$`, 'm');
/**
 * Matches the line after a transaction, or the one that says that the kernel had more lines than the monitor
 * could take.
 */
const END = /^# (?:new generation|ERROR).*\n/m;

export interface FirewallMonitor {
  /**
   * true if another program has changed anything since the last call, or if that cannot be known; changes by
   * the older flavour of iptables are never shown
   */
  isTouched(): boolean;
  /** calls back after changes by other programs, such as a reload of the host's firewall */
  onOthers(changed: () => void): void;
  close(): void;
}

/**
 * Tells who has made a transaction, from its lines of `nft monitor`. `docker` means only Docker's routine
 * changes for containers.
 */
export function nftTransactionAuthor(transaction: string): 'agent' | 'docker' | 'others' {
  const isProgrammed = PROGRAMMED.test(transaction);
  const foreign = transaction
    .split('\n')
    .filter((line) => /^\w/.test(line) && !(isProgrammed && OURS.test(line)));
  if (foreign.length === 0 && isProgrammed) return 'agent';
  return foreign.every((line) => DAILY_OF_DOCKER.test(line)) ? 'docker' : 'others';
}

export function monitorFirewall(): FirewallMonitor {
  const listeners: (() => void)[] = [];
  let isTouched = true;
  let monitor: ChildProcess | null = null;
  /** lines of a transaction whose end has not come yet */
  let begun = '';
  let gathering: NodeJS.Timeout | undefined;
  let toldAt = Number.NEGATIVE_INFINITY;
  const tell = (): void => {
    gathering = undefined;
    toldAt = performance.now();
    for (const changed of listeners) changed();
  };
  const hear = (text: string): void => {
    const transactions = (begun + text).split(END);
    begun = transactions.pop() ?? '';
    const authors = transactions.map(nftTransactionAuthor);
    isTouched ||= text.includes('# ERROR') || authors.some((author) => author !== 'agent');
    if (authors.includes('others'))
      gathering ??= setTimeout(tell, Math.max(GATHER_MS, toldAt + PAUSE_MS - performance.now()));
  };
  const start = (): ChildProcess => {
    const forget = (): void => {
      monitor = null;
      begun = '';
    };
    const child: ChildProcess = spawn('nft', ['monitor'], { stdio: ['ignore', 'pipe', 'ignore'] });
    child.on('error', forget).on('close', forget);
    // stdout is missing when this process has no free descriptors.
    child.stdout?.setEncoding('utf8').on('data', hear);
    return child;
  };
  return {
    isTouched: () => {
      const was = isTouched || monitor === null || begun !== '';
      isTouched = false;
      monitor ??= start();
      return was;
    },
    onOthers: (changed) => {
      listeners.push(changed);
      monitor ??= start();
    },
    close: () => {
      clearTimeout(gathering);
      monitor?.kill();
    },
  };
}
