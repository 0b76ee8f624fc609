/**
 * Orders the certificates that the core finds due on this host, one at a time. Each step is stored first, so
 * any host can go on (rule E6).
 */

import { createPublicKey, generateKeyPairSync, hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandResult, WriteAcks } from '../../../../protocol/base/effect.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { isExposedToRemoved } from '../../../../protocol/model/objects/exposed.ts';
import { MAX_ACME_FAULT_LENGTH } from '../../../../protocol/model/objects/types/order.ts';
import {
  isBase64Url,
  mayValidateChallenge,
  pendingAcmeChallenge,
  servesDomain,
} from '../../../../protocol/network/domains/challenges.ts';
import {
  ACME_SINGLETON_NAME,
  type AcmeOrder,
  domainSettings,
  readAcmeDocument,
  saveAcmeDocumentCommand,
} from '../../../../protocol/network/domains/documents.ts';
import {
  acmeHostFor,
  acmeOrderOf,
  dueCertificateNames,
  isOrderKeyExposed,
  mayReplaceAcmeAccount,
  nextAcmeRequestAt,
  obsoleteAcmeDocuments,
} from '../../../../protocol/network/domains/orders.ts';
import { wildcardOver } from '../../../../protocol/network/domains/zones/records.ts';
import { unsealedZoneOf } from '../../../../protocol/network/domains/zones/zone.ts';
import { describeOrderFault } from '../../../../protocol/views/queries/domains.ts';
import { errorText, oneLine, oneLineOf } from '../../../base/system/error-text.ts';
import type { Log } from '../../../base/system/log.ts';
import { everySeconds } from '../../../base/system/periodic.ts';
import { answeredOnly, type HostAnswer } from '../../../between/calls/ask-hosts.ts';
import type { Loop } from '../../../loop/loop.ts';
import { toStoredCertificate } from '../certificate.ts';
import type { ProxyStatus } from '../proxy/proxy.ts';
import {
  acmeChallengeRecord,
  chooseAcmeChallenge,
  dnsPropagationWaitMs,
  publishTxtRecord,
  removeTxtRecord,
} from '../zones/proof.ts';
import type { AcmeHooks } from './authority.ts';
import { AcmeRateLimit, AcmeRefusal } from './problem.ts';
import type { obtainCertificateInThread } from './thread.ts';

const LOOK_MS = 500;
/** Pause after this host could not store a step, as with a wrong clock. */
const PROBLEM_MS = 10_000;
/** An order waits this long for proxies, and then lets other names go first. */
const PROXIES_MS = 10_000;
/** Longest wait for the name servers of a zone. */
const PUBLISHED_MS = 120_000;
const MAX_WRITES = 10;

export interface CertificateOrderer {
  loop: Pick<Loop, 'read' | 'command'>;
  /** asks the proxies of all live hosts */
  proxies(): Promise<HostAnswer<ProxyStatus>[]>;
  obtain: typeof obtainCertificateInThread;
  /** the agent's setting `--challenge-delay` */
  challengeDelayMs: number;
  log: Log;
  signal: AbortSignal;
}

/** The order is no longer this host's: another host has taken over, or an operator has changed something. */
class Superseded extends Error {}

/** A proxy is late. The try has not failed, and goes on later. */
class Postponed extends Error {}

/** Looks for work each second, until the signal aborts. */
export function startCertificateOrderer(orderer: CertificateOrderer): void {
  const { log, signal } = orderer;
  let isBusy = false;
  const stopLooking = everySeconds(1, async () => {
    if (isBusy) return;
    isBusy = true;
    try {
      await orderDueCertificates(orderer);
    } catch (error) {
      if (!signal.aborted) log('warn', `certificates cannot be ordered: ${oneLineOf(error)}`);
      await sleep(PROBLEM_MS, undefined, { signal }).catch(() => undefined);
    }
    isBusy = false;
  });
  signal.addEventListener('abort', stopLooking);
}

export async function orderDueCertificates(orderer: CertificateOrderer): Promise<void> {
  const [spent] = orderer.loop.read(obsoleteAcmeDocuments);
  if (spent) await carryOut(orderer, { command: 'removeFile', kind: spent.kind, name: spent.name });
  // The CA remembers what an account has proved, so its key alone would get certificates for all domains.
  if (orderer.loop.read(mayReplaceAcmeAccount)) await accountKeyOf(orderer);
  const { read } = orderer.loop;
  const due = read(dueCertificateNames);
  const postponed = read((state) => due.filter((name) => pendingAcmeChallenge(state, name)?.isPostponed));
  const reports = postponed.length > 0 ? await orderer.proxies() : [];
  for (const name of due) {
    if (postponed.includes(name) && !read((state) => mayValidateChallenge(state, name, reports))) continue;
    if (!orderer.signal.aborted && read(dueCertificateNames).includes(name)) await orderFor(orderer, name);
  }
}

async function carryOut({ loop }: CertificateOrderer, command: Command): Promise<WriteAcks> {
  const result = await new Promise<CommandResult>((resolve) => loop.command(command, resolve));
  if (!result.ok) throw new Error(result.failure.message);
  return result.kept;
}

/** Writes a document until a neighbour confirms it, if this host has neighbours. */
async function storeSafely(orderer: CertificateOrderer, write: (at: number) => Command): Promise<void> {
  for (let writes = 0; writes < MAX_WRITES; writes++) {
    const { others, of } = await carryOut(orderer, write(Date.now()));
    if (others > 0 || of === 0) return;
  }
  throw new Error('no other host has confirmed that it stored the certificate order');
}

/**
 * Returns the key of the mesh's account, which is made with the first order, and again if a removed host has
 * it.
 */
async function accountKeyOf(orderer: CertificateOrderer): Promise<string> {
  const { read } = orderer.loop;
  const held = read((state) =>
    isExposedToRemoved(state, 'account', ACME_SINGLETON_NAME) ? null : readAcmeDocument(state, 'account'),
  );
  const key = held?.key ?? newAcmeKey();
  if (!held)
    await storeSafely(orderer, (at) => saveAcmeDocumentCommand('account', ACME_SINGLETON_NAME, { key, at }));
  const thumbprint = thumbprintOf(key);
  if (read((state) => readAcmeDocument(state, 'challenge'))?.thumbprint !== thumbprint)
    await carryOut(orderer, saveAcmeDocumentCommand('challenge', ACME_SINGLETON_NAME, { thumbprint }));
  return key;
}

/** Returns false if the reports of the proxies do not meet the condition in time. */
async function waitForProxies(
  { proxies, signal }: CertificateOrderer,
  isMet: (reports: HostAnswer<ProxyStatus>[]) => boolean,
): Promise<boolean> {
  const end = performance.now() + PROXIES_MS;
  while (!isMet(await proxies())) {
    if (performance.now() > end) return false;
    await sleep(LOOK_MS, undefined, { signal });
  }
  return true;
}

const newOrder = (authority: string): AcmeOrder => ({
  authority,
  account: '',
  key: newAcmeKey(),
  url: null,
  challenge: undefined,
  tries: 0,
  refusals: 0,
  breaks: 0,
  at: 0,
  limitedUntil: 0,
  fault: null,
  failingSince: undefined,
  replaces: undefined,
});

/**
 * Returns the open order, or a new one. If its key is exposed, the order gets a new key but keeps its pauses.
 */
export function nextCertificateOrder(state: State, name: string): AcmeOrder {
  const held = acmeOrderOf(state, name);
  if (!held) return newOrder(domainSettings(state).authority);
  return isOrderKeyExposed(state, name) ? { ...held, key: newAcmeKey(), url: null } : held;
}

/**
 * Returns the order with one more try, unless a postponed try goes on. Only the account that made an order
 * can continue it.
 */
function begun(order: AcmeOrder, account: string): AcmeOrder {
  const url = order.account === account ? order.url : null;
  const tries = order.challenge?.isPostponed ? order.tries : order.tries + 1;
  const challenge = url && order.challenge ? { ...order.challenge, isPostponed: false } : undefined;
  return { ...order, account, url, challenge, tries, fault: null };
}

/** Keeps the CA's whole message, which may have the only link that unblocks an account. */
function failed(before: AcmeOrder, error: unknown): AcmeOrder {
  const order = { ...before, failingSince: before.failingSince ?? Date.now() };
  const faultOf = (what: string): AcmeOrder['fault'] => {
    const whole = `${what}: ${errorText(error)}`.replace(/\s+/g, ' ').trim().slice(0, MAX_ACME_FAULT_LENGTH);
    return { text: oneLine(whole), whole, isRefusal: error instanceof AcmeRefusal };
  };
  if (error instanceof AcmeRefusal)
    return { ...order, url: null, refusals: order.refusals + 1, fault: faultOf('the CA refused') };
  if (error instanceof AcmeRateLimit)
    return { ...order, limitedUntil: error.until, fault: faultOf('the CA asks to retry later') };
  const fault = faultOf(`the order at ${new URL(order.authority).host} was interrupted`);
  return { ...order, breaks: order.breaks + 1, fault };
}

function zoneSteps(
  { challengeDelayMs, log, signal }: CertificateOrderer,
  zone: ReturnType<typeof unsealedZoneOf>,
  name: string,
  refusals: number,
): Pick<AcmeHooks, 'publish' | 'withdraw'> {
  return {
    async publish(value) {
      await publishTxtRecord(zone!, acmeChallengeRecord(name, value), PUBLISHED_MS, signal);
      await sleep(dnsPropagationWaitMs(challengeDelayMs, refusals), undefined, { signal });
    },
    withdraw: (value) =>
      removeTxtRecord(zone!, acmeChallengeRecord(name, value)).catch((error) =>
        log(
          'warn',
          `the challenge record of ${name} could not be removed from its zone: ${oneLineOf(error)}`,
        ),
      ),
  };
}

async function orderFor(orderer: CertificateOrderer, name: string): Promise<void> {
  const { loop, log, signal } = orderer;
  const accountKey = await accountKeyOf(orderer);
  const account = thumbprintOf(accountKey);
  const zone = loop.read((state) => unsealedZoneOf(state, name));
  const hasFailed = loop.read((state) => (acmeOrderOf(state, name)?.refusals ?? 0) > 0);
  const best = zone
    ? await chooseAcmeChallenge(zone, name, hasFailed).catch((error: Error) => error)
    : 'http';
  const wildcard = wildcardOver(name);
  if (best === 'wildcard' && loop.read((state) => nextAcmeRequestAt(state, wildcard) <= state.wall))
    return orderFor(orderer, wildcard);
  // While the wildcard's order pauses after a failure, HTTP may still work.
  const way = best === 'wildcard' ? 'http' : best;
  const isServed = (reports: HostAnswer<ProxyStatus>[]) =>
    answeredOnly(reports).some(({ answer }) => servesDomain(answer, name));
  if (
    way === 'http' &&
    !((await waitForProxies(orderer, isServed)) && loop.read(dueCertificateNames).includes(name))
  )
    return;
  const settings = loop.read(domainSettings);
  const held = (): AcmeOrder | null =>
    loop.read((state) => (isOrderKeyExposed(state, name) ? null : acmeOrderOf(state, name)));
  let order = loop.read((state) => begun(nextCertificateOrder(state, name), account));
  const store = (next: AcmeOrder): Promise<void> => {
    order = next;
    return storeSafely(orderer, (at) => saveAcmeDocumentCommand('order', name, { ...next, at }));
  };
  const isCurrent = (): boolean => held()?.tries === order.tries && held()?.key === order.key;
  const check = (): void => {
    if (!isCurrent() || loop.read((state) => acmeHostFor(state, name) !== state.self)) throw new Superseded();
  };
  const publishToken = async (token: string): Promise<void> => {
    if (!isBase64Url(token)) throw new AcmeRefusal('the token of its challenge is not in base64url');
    check();
    const challenge =
      order.challenge?.token === token ? order.challenge : { token, since: Date.now(), isPostponed: false };
    if (challenge !== order.challenge) await store({ ...order, challenge });
    const mayAsk = await waitForProxies(orderer, (reports) =>
      loop.read((state) => mayValidateChallenge(state, name, reports)),
    );
    check();
    if (mayAsk) return;
    await store({ ...order, challenge: { ...challenge, isPostponed: true } });
    throw new Postponed();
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
    const steps = { onOrdered, check, ...zoneSteps(orderer, zone, name, order.refusals) };
    if (way === 'http') steps.publish = publishToken;
    const proof = { challenge: `${way}-01`, hasZone: zone !== null } as const;
    const request = { name, settings, accountKey, order, ...proof };
    const chain = await orderer.obtain(request, steps, signal);
    check();
    const certificate = toStoredCertificate(name, { chain, key: order.key }, settings.authority);
    await carryOut(orderer, saveAcmeDocumentCommand('certificate', name, certificate));
    log('info', `${name} has a new certificate from ${certificate.issuer}`);
  } catch (error) {
    if (signal.aborted || error instanceof Superseded || error instanceof Postponed || !isCurrent()) return;
    await store(failed(order, error));
    log('warn', `no new certificate for ${name}: ${describeOrderFault(order)}`);
  }
}

export const newAcmeKey = (): string =>
  String(
    generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' }),
  );

/** The hash of the public key by RFC 7638. */
function thumbprintOf(key: string): string {
  const { crv, kty, x, y } = createPublicKey(key).export({ format: 'jwk' });
  return hash('sha256', JSON.stringify({ crv, kty, x, y }), 'base64url');
}
