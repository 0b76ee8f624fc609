/** Orders the certificates that the core finds due on this host, one at a time. Each step is stored first, so any host can go on (rule E6). */

import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandResult, Kept } from '../../../../protocol/base/effect.ts';
import { DEFAULT_PROXY_IMAGE } from '../../../../protocol/base/formats/domains.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { isExposed } from '../../../../protocol/model/objects/exposed.ts';
import { MAX_FAULT } from '../../../../protocol/model/objects/types/order.ts';
import {
  changingSettings,
  ONLY,
  type Order,
  readDocument,
  settingsOf,
  storing,
} from '../../../../protocol/network/domains/documents.ts';
import {
  dueAt,
  dueNames,
  mayPinImage,
  mayReplaceAccount,
  ordererOf,
  orderOf,
  spentDocuments,
} from '../../../../protocol/network/domains/orders.ts';
import { wildcardOver } from '../../../../protocol/network/domains/zones/records.ts';
import { openZoneOf } from '../../../../protocol/network/domains/zones/zone.ts';
import { faultText } from '../../../../protocol/views/queries/domains.ts';
import { oneLine, oneLineOf, textOf } from '../../../base/system/error-text.ts';
import type { Log } from '../../../base/system/log.ts';
import { everySeconds } from '../../../base/system/periodic.ts';
import type { Loop } from '../../../loop/loop.ts';
import { readCertificate } from '../certificate.ts';
import type { ProxyStatus } from '../proxy/proxy.ts';
import { challengeOf, propagationMs, publishText, removeText, wayOf } from '../zones/proof.ts';
import { newKey, thumbprintOf } from './keys.ts';
import { RateLimit, Refusal } from './problem.ts';
import { obtainInThread } from './thread.ts';

const LOOK_MS = 500;
/** Pause after this host could not store a step, as with a wrong clock. */
const PROBLEM_MS = 10_000;
/** Longest wait for proxies that are still starting. */
const PROXIES_MS = 60_000;
/** Longest wait for the name servers of a zone. */
const PUBLISHED_MS = 120_000;
const MAX_WRITES = 10;
/** Pause between looks at proxies that keep another image than the tested one. */
const PIN_MS = 10_000;

export interface Orderer {
  loop: Pick<Loop, 'read' | 'command'>;
  /** asks the proxies of all live hosts; null for a host that does not answer */
  proxies(): Promise<(ProxyStatus | null)[]>;
  /** the agent's setting `--challenge-delay` */
  challengeDelayMs: number;
  log: Log;
  signal: AbortSignal;
}

/** The order is no longer this host's: another host has taken over, or an operator has changed something. */
class Superseded extends Error {}

/** Looks for work each second, until the signal aborts. */
export function keepOrdering(orderer: Orderer): void {
  const { log, signal } = orderer;
  let isBusy = false;
  let pinAt = 0;
  const stopLooking = everySeconds(1, async () => {
    if (isBusy) return;
    isBusy = true;
    try {
      if (performance.now() >= pinAt && orderer.loop.read(mayPinImage)) {
        pinAt = performance.now() + PIN_MS;
        await pinImage(orderer);
      }
      await doWhatIsDue(orderer);
    } catch (error) {
      if (!signal.aborted) log('warn', `certificates cannot be ordered: ${oneLineOf(error)}`);
      await sleep(PROBLEM_MS, undefined, { signal }).catch(() => undefined);
    }
    isBusy = false;
  });
  signal.addEventListener('abort', stopLooking);
}

async function doWhatIsDue(orderer: Orderer): Promise<void> {
  const [spent] = orderer.loop.read(spentDocuments);
  if (spent) await carryOut(orderer, { command: 'removeFile', kind: spent.kind, name: spent.name });
  // Proxies answer every challenge of the account, so its key alone would get certificates for all domains.
  if (orderer.loop.read(mayReplaceAccount)) await accountKeyOf(orderer);
  const [name] = orderer.loop.read(dueNames);
  if (name !== undefined) await orderFor(orderer, name);
}

/** Stores the tested image as the mesh's image, unless that would replace a proxy (rule E9). */
async function pinImage(orderer: Orderer): Promise<void> {
  const { read } = orderer.loop;
  const images = (await orderer.proxies()).map((proxy) => proxy?.image);
  const isSame = images.length > 0 && images.every((image) => image === DEFAULT_PROXY_IMAGE);
  if (isSame && read(mayPinImage))
    await carryOut(
      orderer,
      read((state) => changingSettings(state, { image: DEFAULT_PROXY_IMAGE })),
    );
}

async function carryOut({ loop }: Orderer, command: Command): Promise<Kept> {
  const result = await new Promise<CommandResult>((resolve) => loop.command(command, resolve));
  if (!result.ok) throw new Error(result.failure.message);
  return result.kept;
}

/** Writes a document until a neighbour confirms it, if this host has neighbours. */
async function storeSafely(orderer: Orderer, write: (at: number) => Command): Promise<void> {
  for (let writes = 0; writes < MAX_WRITES; writes++) {
    const { others, of } = await carryOut(orderer, write(Date.now()));
    if (others > 0 || of === 0) return;
  }
  throw new Error('no other host has confirmed that it stored the certificate order');
}

/** Returns the key of the mesh's account, which is made with the first order, and again if a removed host has it. */
async function accountKeyOf(orderer: Orderer): Promise<string> {
  const { read } = orderer.loop;
  const held = read((state) => (isExposed(state, 'account', ONLY) ? null : readDocument(state, 'account')));
  const key = held?.key ?? newKey();
  if (!held) await storeSafely(orderer, (at) => storing('account', ONLY, { key, at }));
  const thumbprint = thumbprintOf(key);
  if (read((state) => readDocument(state, 'challenge'))?.thumbprint !== thumbprint)
    await carryOut(orderer, storing('challenge', ONLY, { thumbprint }));
  return key;
}

/** Waits until the proxies answer challenges for the name, since the CA may ask any proxy. False if no proxy answers. */
async function areProxiesReady(
  { proxies, loop, signal }: Orderer,
  name: string,
  account: string,
): Promise<boolean> {
  const isReady = (proxy: ProxyStatus | null): boolean =>
    proxy?.thumbprint === account && proxy.sites.some((site) => site.name === name);
  for (const end = performance.now() + PROXIES_MS; ; await sleep(LOOK_MS, undefined, { signal })) {
    const all = await proxies();
    if (!loop.read(dueNames).includes(name)) return false;
    if (performance.now() > end || all.every((one) => isReady(one) || one?.fault)) return all.some(isReady);
  }
}

const newOrder = (authority: string): Order => ({
  authority,
  account: '',
  key: newKey(),
  url: null,
  tries: 0,
  refusals: 0,
  breaks: 0,
  at: 0,
  limitedUntil: 0,
  fault: null,
  failingSince: undefined,
  replaces: undefined,
});

/** Returns the open order, or a new one. An order whose key a removed host has gets a new key, and keeps its pauses. */
export function nextOrder(state: State, name: string): Order {
  const held = orderOf(state, name);
  if (!held) return newOrder(settingsOf(state).authority);
  return isExposed(state, 'order', name) ? { ...held, key: newKey(), url: null } : held;
}

/** Returns the order with one more try. Only the account that made an order can continue it. */
function begun(order: Order, account: string): Order {
  const url = order.account === account ? order.url : null;
  return { ...order, account, url, tries: order.tries + 1, fault: null };
}

/** Keeps the CA's whole message, which may have the only link that unblocks an account. */
function failed(before: Order, error: unknown): Order {
  const order = { ...before, failingSince: before.failingSince ?? Date.now() };
  const faultOf = (what: string): Order['fault'] => {
    const whole = `${what}: ${textOf(error)}`.replace(/\s+/g, ' ').trim().slice(0, MAX_FAULT);
    return { text: oneLine(whole), whole, isRefusal: error instanceof Refusal };
  };
  if (error instanceof Refusal)
    return { ...order, url: null, refusals: order.refusals + 1, fault: faultOf('the CA refused') };
  if (error instanceof RateLimit)
    return { ...order, limitedUntil: error.until, fault: faultOf('the CA asks to retry later') };
  const fault = faultOf(`the order at ${new URL(order.authority).host} was interrupted`);
  return { ...order, breaks: order.breaks + 1, fault };
}

async function orderFor(orderer: Orderer, name: string): Promise<void> {
  const { loop, log, signal } = orderer;
  const accountKey = await accountKeyOf(orderer);
  const account = thumbprintOf(accountKey);
  const zone = loop.read((state) => openZoneOf(state, name));
  const hasFailed = loop.read((state) => (orderOf(state, name)?.refusals ?? 0) > 0);
  const best = zone ? await wayOf(zone, name, hasFailed).catch((error: Error) => error) : 'http';
  const wildcard = wildcardOver(name);
  if (best === 'wildcard' && loop.read((state) => dueAt(state, wildcard) <= state.wall))
    return orderFor(orderer, wildcard);
  // While the wildcard's order pauses after a failure, HTTP may still work.
  const way = best === 'wildcard' ? 'http' : best;
  // The pause keeps the next look from reading the zone again at once.
  if (way === 'http' && !(await areProxiesReady(orderer, name, account)))
    return zone ? sleep(PROBLEM_MS, undefined, { signal }) : undefined;
  const settings = loop.read(settingsOf);
  const held = (): Order | null =>
    loop.read((state) => (isExposed(state, 'order', name) ? null : orderOf(state, name)));
  let order = loop.read((state) => begun(nextOrder(state, name), account));
  const store = (next: Order): Promise<void> => {
    order = next;
    return storeSafely(orderer, (at) => storing('order', name, { ...next, at }));
  };
  const isCurrent = (): boolean => held()?.tries === order.tries && held()?.key === order.key;
  const check = (): void => {
    if (!isCurrent() || loop.read((state) => ordererOf(state, name) !== state.self)) throw new Superseded();
  };
  await store(order);
  try {
    const onOrdered = async (url: string): Promise<void> =>
      isCurrent() ? store({ ...order, url }) : check();
    if (way instanceof Error) throw way;
    if (way === 'hidden')
      throw new Error(
        `a DNS challenge record would stop a wildcard record in a parent domain from matching: add a DNS record for ${name} itself`,
      );
    const publish = async (value: string): Promise<void> => {
      await publishText(zone!, challengeOf(name, value), PUBLISHED_MS, signal);
      await sleep(propagationMs(orderer.challengeDelayMs, order.refusals), undefined, { signal });
    };
    const withdraw = (value: string) =>
      removeText(zone!, challengeOf(name, value)).catch((error) =>
        log(
          'warn',
          `the challenge record of ${name} could not be removed from its zone: ${oneLineOf(error)}`,
        ),
      );
    const proof = { challenge: `${way}-01`, hasZone: zone !== null } as const;
    const request = { name, settings, accountKey, order, ...proof };
    const chain = await obtainInThread(request, { onOrdered, check, publish, withdraw }, signal);
    check();
    const certificate = readCertificate(name, { chain, key: order.key }, settings.authority);
    await carryOut(orderer, storing('certificate', name, certificate));
    log('info', `${name} has a new certificate from ${certificate.issuer}`);
  } catch (error) {
    if (signal.aborted || error instanceof Superseded || !isCurrent()) return;
    await store(failed(order, error));
    log('warn', `no new certificate for ${name}: ${faultText(order)}`);
  }
}
