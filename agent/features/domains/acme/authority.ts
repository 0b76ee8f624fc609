/** Takes one order through its steps at the CA (RFC 8555). Only the thread of an order loads this file. */
import { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import acme from 'acme-client';
import type { IngressSettings } from '../../../../protocol/base/contract/domains.ts';
import type { AcmeOrder } from '../../../../protocol/network/domains/documents.ts';
import { AcmeRefusal, classifyAcmeError } from './problem.ts';

const ANSWER_MS = 30_000;
const POLL_MS = 1_000;
/** A later try continues an order that takes longer. */
const MAX_POLLS = 90;

// Turn off the library's own retries: other hosts would not know of them. The order's row records each pause.
acme.axios.interceptors.response.clear();
// The library reports every response as an error.
acme.axios.interceptors.response.use(null, (error) => {
  const problem = error.response ? classifyAcmeError(error.response) : new Error(error.message || error.code);
  if (problem) throw problem;
  return error.response;
});

export interface AcmeOrderRequest {
  name: string;
  settings: IngressSettings;
  accountKey: string;
  /** `hasZone`: an earlier try may have left a TXT record */
  challenge: 'http-01' | 'dns-01';
  hasZone: boolean;
  order: Pick<AcmeOrder, 'key' | 'url'>;
}

export interface AcmeHooks {
  /** stores the address of a new order */
  onOrdered(url: string): Promise<void>;
  /**
   * gives the value of a DNS challenge to the zone, or an HTTP token to the proxies, and waits until it is
   * served
   */
  publish(value: string): Promise<void>;
  /** removes that value, if the zone has it */
  withdraw(value: string): Promise<void>;
  /** throws if this host must stop working on the order */
  check(): void | Promise<void>;
}

/**
 * Returns the chain of the new certificate. Throws an `AcmeRefusal`, an `AcmeRateLimit`, or the error that
 * interrupted the attempt.
 */
export async function obtainCertificate(orderRequest: AcmeOrderRequest, steps: AcmeHooks): Promise<string> {
  const client = await logIn(orderRequest);
  const url = orderRequest.order.url ?? (await placeOrder(client, orderRequest.name, steps));
  let mayHaveRecord =
    orderRequest.hasZone && (orderRequest.challenge === 'dns-01' || orderRequest.order.url !== null);
  for (let polls = 0; polls < MAX_POLLS; polls++) {
    const order = await client.getOrder({ url } as acme.Order);
    await steps.check();
    if (mayHaveRecord && order.status !== 'pending') {
      mayHaveRecord = false;
      await withdrawChallenges(client, order, steps).catch(() => undefined);
    }
    if (order.status === 'valid') return client.getCertificate(order);
    if (order.status === 'invalid') throw new AcmeRefusal(await reasonOf(client, order));
    if (order.status === 'pending') await answerChallenges(client, order, orderRequest.challenge, steps);
    if (order.status === 'ready') {
      const [, request] = await acme.crypto.createCsr(
        { altNames: [orderRequest.name] },
        orderRequest.order.key,
      );
      await client.finalizeOrder(order, request);
    }
    await sleep(POLL_MS);
  }
  throw new Error('the CA is still processing the order');
}

/** Finds the account of the key, or creates one. */
async function logIn({
  settings: { authority, root, email },
  accountKey,
}: AcmeOrderRequest): Promise<acme.Client> {
  const httpsAgent = new Agent(root === null ? {} : { ca: root });
  Object.assign(acme.axios.defaults, {
    httpsAgent,
    timeout: ANSWER_MS,
    maxContentLength: 1024 * 1024,
  });
  const client = new acme.Client({ directoryUrl: authority, accountKey });
  await client.createAccount({
    termsOfServiceAgreed: true,
    contact: email === null ? [] : [`mailto:${email}`],
  });
  return client;
}

async function placeOrder(
  client: acme.Client,
  name: string,
  { check, onOrdered }: AcmeHooks,
): Promise<string> {
  await check();
  const { url } = await client.createOrder({ identifiers: [{ type: 'dns', value: name }] });
  await onOrdered(url);
  return url;
}

/**
 * Removes the TXT records of an order. Their values follow from the token and the account, so any host can
 * compute them (rule E6).
 */
async function withdrawChallenges(
  client: acme.Client,
  order: acme.Order,
  { withdraw }: AcmeHooks,
): Promise<void> {
  for (const challenge of (await client.getAuthorizations(order)).flatMap((one) => one.challenges))
    if (challenge.type === 'dns-01') await withdraw(await client.getChallengeKeyAuthorization(challenge));
}

async function answerChallenges(
  client: acme.Client,
  order: acme.Order,
  wanted: AcmeOrderRequest['challenge'],
  { publish }: AcmeHooks,
): Promise<void> {
  for (const { status, challenges } of await client.getAuthorizations(order)) {
    if (status !== 'pending') continue;
    const challenge = challenges.find(({ type }) => type === wanted);
    if (!challenge) throw new AcmeRefusal(`the CA offers no ${wanted.toUpperCase()} challenge`);
    if (challenges.some((one) => one.status !== 'pending')) continue;
    await publish(
      wanted === 'dns-01' ? await client.getChallengeKeyAuthorization(challenge) : challenge.token,
    );
    // The CA may have finished the challenge since. The order's next status tells the outcome.
    await client.completeChallenge(challenge).catch((error) => {
      if (!(error instanceof AcmeRefusal)) throw error;
    });
  }
}

async function reasonOf(client: acme.Client, order: acme.Order): Promise<string> {
  const challenges = (await client.getAuthorizations(order)).flatMap((one) => one.challenges);
  const failed = challenges.find(({ error }) => error);
  if (failed?.type === 'dns-01') return `the DNS challenge failed (${Object(failed.error).detail})`;
  return failed
    ? `the challenge failed (${Object(failed.error).detail}): port 80 of the domain must reach your hosts, directly or through a CDN or load balancer`
    : (Object(order.error).detail ?? 'the order has expired');
}
