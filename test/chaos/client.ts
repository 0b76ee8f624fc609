// A customer: `node client.ts NAME FILE NAME-SERVER ADDRESS...` orders from each stack, by port and by
// domain, until it is killed. Each order takes a new connection and is never repeated. Its outcome becomes a
// line of FILE. With a name server, an order by domain goes to the first address that it gives. The client
// also tries the protected domain.
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { firstAddress } from '../hosts/public/bind.ts';
import { visit } from '../hosts/public/visitor.ts';
import { messageOf } from '../hosts/run.ts';
import { ADMIN, BELOW_ADMIN, type Order, PORTS, STACKS } from './history.ts';

const EVERY_MS = 500;
const TIMEOUT_MS = 10_000;
const WAYS = STACKS.flatMap((stack) => (['port', 'domain'] as const).map((way) => ({ stack, way })));

const [client = '', file = '', server = '', ...addresses] = process.argv.slice(2);
const resolvers = new Map(STACKS.map((stack) => [stack, firstAddress(server, `${stack}.test`)]));

async function outcomeOf(
  resolve: () => Promise<string>,
  url: string,
): Promise<Pick<Order, 'outcome' | 'signers'> & Partial<Order>> {
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const { status, headers, text } = await visit(await resolve(), url, { body: '', signal });
    const signers = [headers['x-web'], headers['x-app']].flatMap((name) => name ?? []);
    if (status !== 201) return { outcome: 'unknown', signers, error: `status ${status}` };
    const { db, copy } = JSON.parse(text);
    return { outcome: 'acknowledged', signers: [...signers, db], copy };
  } catch (cause) {
    const error = messageOf(cause);
    return { outcome: /^connect /.test(error) ? 'refused' : 'unknown', signers: [], error };
  }
}

async function order(turn: number): Promise<void> {
  const { stack, way } = WAYS[turn % WAYS.length]!;
  const address = addresses[Math.floor(turn / WAYS.length) % addresses.length]!;
  const [item, at] = [randomUUID().slice(0, 13), Date.now()];
  const outcome = await outcomeOf(
    server && way === 'domain' ? resolvers.get(stack)! : async () => address,
    `http://${stack}.test:${way === 'port' ? PORTS[stack] : 80}/orders/${item}`,
  );
  const done: Order = { ...outcome, item, stack, client, way, at, end: Date.now() };
  appendFileSync(file, `${JSON.stringify(done)}\n`);
}

async function tryAdmin(turn: number, below?: string): Promise<void> {
  const [at, signal] = [Date.now(), AbortSignal.timeout(TIMEOUT_MS)];
  const answer = await visit(addresses[turn % addresses.length]!, `${below ?? ADMIN}/none`, { signal }).catch(
    () => null,
  );
  if (answer?.headers['x-app'])
    appendFileSync(file, `${JSON.stringify({ client, below, at, end: Date.now() })}\n`);
}

const tryBelow = (turn: number) =>
  tryAdmin(turn, BELOW_ADMIN[Math.floor(turn / addresses.length) % BELOW_ADMIN.length]);

let turns = 0;
setInterval(() => Promise.all([order(turns), tryBelow(turns), tryAdmin(turns++)]), EVERY_MS);
