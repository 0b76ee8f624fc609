/**
 * Measures a home host behind NAT and a rented one. First their throughput, beside two hosts of one encrypted
 * network. Then, on a slow line, what a visitor of the rented host sees when the home address changes and
 * when the home loses power.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type Bed, until, WEB_IMAGE } from '../hosts/bed.ts';
import { running } from '../hosts/containers.ts';
import { tell } from '../hosts/mesh.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../hosts/public/images.ts';
import { visit } from '../hosts/public/visitor.ts';
import { deploy, HEAL_MS, mesh, untilAllAlive } from '../hosts/scenario.ts';
import { HOME_LINE, sitesOf } from '../hosts/sites/sites.ts';
import type { Figures } from './figures.ts';
import { WIRED_MS } from './meter.ts';
import { compare, FLAT, partOf } from './network.ts';
import { shoalWith } from './peers/shoal.ts';

const HOME = 2;
export const LAYOUT = { home: [HOME] };

/** Each run plays each fault so many times. */
const FAULTS = 3;
const VISIT_EVERY_MS = 100;
const TIMEOUT_MS = 2_000;
/**
 * A fault is over once no request has failed for this long. A host that is wrongly declared failed shows
 * within it.
 */
const STEADY_MS = 12_000;
const MAX_GAP_MS = 120_000;

const ENDS = `services: { end: { image: ${WEB_IMAGE}, deploy: { mode: global } } }`;
/** This stack cannot leave the home, so only the way there can end a gap. */
const PINNED = `services:
  web:
    image: ${WEB_IMAGE}
    labels: { shoal.host: "http://pinned.test" }
    deploy: { placement: { constraints: [node.labels.shoal.site == home] } }`;
const stateless = (stack: string): string => `x-shoal: { site: home }
services:
  web:
    image: ${WEB_IMAGE}
    labels: { shoal.host: "http://${stack}.test" }`;

export async function sites(bed: Bed, runs: number, figures: Figures): Promise<void> {
  await throughput(bed, runs, figures);
  await bed.down();
  const slow = await mesh('bench-line', 2, { sites: { ...LAYOUT, line: HOME_LINE } });
  try {
    await prepareCaddyImage(slow);
    await tell(slow.host(1), 'domain', 'set', '--image', CADDY_IMAGE);
    await deploy(slow, 1, 'pinned', PINNED);
    for (let count = 0; count < FAULTS * runs; count++)
      figures.add('new_address_gap', 's', await longestGap(slow, 'pinned', sitesOf(slow).changeAddress));
    for (let count = 0; count < FAULTS * runs; count++)
      figures.add('home_power_loss_gap', 's', await losePower(slow, `shop${count}`));
  } finally {
    await slow.down();
  }
}

async function throughput(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const apart = meshOf(bed, 1, HOME);
  const together = meshOf(bed, 3, 4);
  for (const part of [apart, together]) {
    await shoalWith('--network', 'vxlan').up(part);
    await tell(part.host(1), 'network', 'encrypt', 'on');
    await deploy(part, 1, 'ends', ENDS);
  }
  await pause(WIRED_MS);
  await compare(figures, 2 * runs, ['sites', apart, FLAT], ['encrypted', together, FLAT]);
}

/** Returns a part of a bed that knows nothing of the agents on its other hosts. */
function meshOf(bed: Bed, ...indexes: number[]): Bed {
  const status = () => bed.status().filter(({ host }) => indexes.includes(host.index));
  return { ...partOf(bed, ...indexes), status };
}

/** Each loss gets a new stack, since one that has moved returns only after minutes. */
async function losePower(bed: Bed, stack: string): Promise<number | 'never'> {
  await sitesOf(bed).powerOn();
  await untilAllAlive(bed);
  await until('the home serves', HEAL_MS, () => isServed(bed, 'pinned'));
  await deploy(bed, 1, stack, stateless(stack));
  const [container] = await running(bed, `${stack}_web`);
  if (container?.host !== HOME) throw new Error(`${stack} does not run at home`);
  const gap = await longestGap(bed, stack, sitesOf(bed).powerOff);
  await tell(bed.host(1), 'stack', 'rm', stack);
  return gap;
}

async function isServed(bed: Bed, stack: string): Promise<boolean> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const asked = visit(bed.host(1).address, `http://${stack}.test/cgi-bin/host`, { signal });
  return (await asked.catch(() => null))?.status === 200;
}

/** Returns the longest time between two answers, in seconds. Requests do not wait for each other. */
async function longestGap(bed: Bed, stack: string, fault: () => Promise<unknown>): Promise<number | 'never'> {
  await until(`${stack} serves`, HEAL_MS, () => isServed(bed, stack));
  let answeredAt = performance.now();
  let failedAt = answeredAt;
  let longestMs = 0;
  const visiting = setInterval(async () => {
    if (await isServed(bed, stack)) {
      longestMs = Math.max(longestMs, performance.now() - answeredAt);
      answeredAt = performance.now();
    } else failedAt = performance.now();
  }, VISIT_EVERY_MS);
  try {
    // The fault must not always come at the same point between two heartbeats or keepalives.
    await pause(1_000 + Math.random() * 5_000);
    await fault();
    failedAt = performance.now();
    const steady = until('steady answers', MAX_GAP_MS, () => answeredAt - failedAt > STEADY_MS);
    return (await steady.catch(() => false)) ? longestMs / 1000 : 'never';
  } finally {
    clearInterval(visiting);
  }
}
