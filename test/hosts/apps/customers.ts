// Customers of examples/shop, who order all the time. Each order takes a new connection, and is never
// repeated.
import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import type { Host } from '../bed.ts';
import { visit } from '../public/visitor.ts';
import { HEAL_MS, messageOf, until } from '../run.ts';

export const SHOP_URL = 'http://shop:8080/orders';

const answer = z.object({ order: z.number(), replica: z.string(), version: z.string() });

export interface Order {
  item: string;
  /** by `performance.now` */
  sentAt: number;
  failedAt?: number;
  /**
   * The shop's acknowledgement. `replica` and `proxy` are the host names of the containers of the app and of
   * nginx.
   */
  receipt?: z.infer<typeof answer> & { proxy: string };
  /** An order with neither a receipt nor a failure still waits for its answer. */
  failure?: string;
}

export interface Pace {
  everyMs?: number;
  /** No order is sent while so many wait for their answer. */
  atOnce?: number;
  timeoutMs?: number;
}

export interface Customers {
  /** all orders, as they were sent */
  readonly orders: readonly Order[];
  /** The hosts that orders go to, in turn. */
  entries: readonly Host[];
  /** Returns the orders that were sent during an action and soon after it, once each has ended. */
  during(action: () => Promise<unknown>): Promise<Order[]>;
  /** Waits until many orders in a row have succeeded, all sent from now on. */
  untilServed(): Promise<void>;
  stop(): Promise<void>;
}

/** Enough orders to try each way through three hosts, two proxies and three replicas. */
const IN_A_ROW = 60;

export function startCustomers(entries: readonly Host[], pace: Pace = {}): Customers {
  const { everyMs = 50, atOnce = 200, timeoutMs = 30_000 } = pace;
  const orders: Order[] = [];
  const waiting = new Set<Promise<unknown>>();
  const timer = setInterval(() => {
    const entry = customers.entries[orders.length % customers.entries.length];
    if (entry === undefined || waiting.size >= atOnce) return;
    const order = { item: randomUUID(), sentAt: performance.now() };
    orders.push(order);
    const sent: Promise<unknown> = send(entry, order, timeoutMs).then(() => waiting.delete(sent));
    waiting.add(sent);
  }, everyMs);
  const customers: Customers = {
    orders,
    entries,
    during: async (action) => {
      const first = orders.length;
      await action();
      const end = orders.length + IN_A_ROW / 2;
      await until('more orders are sent', HEAL_MS, () => orders.length >= end);
      await Promise.all(waiting);
      return orders.slice(first, end);
    },
    untilServed: async () => {
      const first = orders.length;
      const marks = () => orders.slice(first).map(({ receipt }) => (receipt ? '+' : '-'));
      await until('the shop serves', HEAL_MS, () => marks().join('').includes('+'.repeat(IN_A_ROW))).catch(
        (cause) => {
          throw new Error(
            `the shop does not serve: ${failuresOf(orders.slice(first)).slice(-5).join('; ')}`,
            { cause },
          );
        },
      );
    },
    stop: async () => {
      clearInterval(timer);
      await Promise.all(waiting);
    },
  };
  return customers;
}

async function send(entry: Host, order: Order, timeoutMs: number): Promise<void> {
  try {
    const { status, headers, text } = await visit(entry.address, SHOP_URL, {
      body: `item=${order.item}`,
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      signal: AbortSignal.timeout(timeoutMs),
    });
    const proxy = String(headers['x-proxy']);
    if (status !== 201) throw new Error(`status ${status} from nginx ${proxy}`);
    order.receipt = { ...answer.parse(JSON.parse(text)), proxy };
  } catch (error) {
    const sent = new Date(performance.timeOrigin + order.sentAt).toISOString();
    order.failedAt = performance.now();
    order.failure = `sent to ${entry.name} at ${sent}: ${messageOf(error)}`;
  }
}

export const failuresOf = (orders: readonly Order[]): string[] =>
  orders.flatMap(({ failure }) => failure ?? []);
