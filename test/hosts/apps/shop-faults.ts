// Faults for releases of examples/shop, as edits of its code.
import type { Host } from '../bed.ts';
import { failuresOf, type Order } from './customers.ts';
import type { Example } from './examples.ts';
import { storedItems } from './shop.ts';

export const breakMigration = (shop: Example): void =>
  shop.edit('app/migrate.py', /^print/m, 'query("ALTER TABLE baskets ADD price int")\nprint');

export const breakImport = (shop: Example): void => shop.edit('app/shop.py', /^/, 'import payments\n');

export const breakHealth = (shop: Example): void =>
  shop.edit('app/shop.py', 'return "ok\\n"', 'return "", 503');

/** The app serves, and then crashes. It stores the moment of each crash as an order. */
export const crashAfter = (shop: Example, seconds: number): void =>
  shop.edit(
    'app/shop.py',
    /$/,
    `
import os, threading, time

def crash():
    query("SELECT 1")
    query("INSERT INTO orders (item) VALUES (%s)", f"crash {time.time() * 1000}")
    os.write(2, b"the licence has expired\\n")
    os._exit(1)

threading.Timer(${seconds}, crash).start()
`,
  );

/** Time from the stored moment until the crashed container is gone, on a busy machine. */
const DYING_MS = 3_000;

/** Lists the failures of orders, except of those that were under way when an app of `crashAfter` crashed. */
export async function failuresBesideCrashes(entry: Host, orders: readonly Order[]): Promise<string[]> {
  const crashes = Object.values(await storedItems(entry))
    .filter((item) => item.startsWith('crash '))
    .map((item) => Number(item.split(' ')[1]) - performance.timeOrigin);
  const wasTaken = ({ sentAt, failedAt = 0 }: Order): boolean =>
    crashes.some((at) => sentAt < at + DYING_MS && failedAt > at);
  for (const { failure, sentAt, failedAt = 0 } of orders.filter(({ failure }) => failure)) {
    const crash = crashes.findLast((at) => at < failedAt) ?? Number.NaN;
    const [sent, failed] = [sentAt, failedAt].map((at) => Math.round(at - crash));
    console.log(`${failure}; open from ${sent} to ${failed} ms after the last crash`);
  }
  return failuresOf(orders.filter((order) => !wasTaken(order)));
}
