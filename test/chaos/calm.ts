// The calm after a round: a person follows shoal's advice, until all promises hold or the time is up.
import { setTimeout as pause } from 'node:timers/promises';
import { type History, STACKS } from './history.ts';
import { lookAt } from './look.ts';
import type { Choose, Operator } from './operator.ts';
import { lastingOf } from './promises/green.ts';
import { type Breach, breachesOf } from './promises/index.ts';
import type { Watch } from './watch.ts';
import { hostNamed, type World } from './world.ts';

const LONGEST_MS = 300_000;

/**
 * The commands that a person runs when shoal names them. Others only read, or give up data that could be
 * kept.
 */
const ADVICE =
  /`shoal ((?:rollback|restart|start|drill|update --force|backups run|volume (?:use|accept)) [^`A-Z]+|failover \w+(?: --keep)?)`/g;

/**
 * Lists the advice in the problems of which an alert has come, and in the commands that have failed since
 * `since`.
 */
function adviceOf({ look, alerts, commands }: History, since: number): string[] {
  const told = (look?.troubles ?? []).filter(({ key, text }) =>
    alerts.some((alert) => alert.key === key && (alert.at > since || alert.text === text)),
  );
  const failed = commands.filter(({ at, code }) => at > since && code !== 0 && look?.servesSince === null);
  const texts = [...failed.map(({ output }) => output), ...told.map(({ text }) => text)];
  // A loss is accepted only once an alert has named it, since its problem then ends.
  const isTold = ({ text }: { text: string }): boolean =>
    alerts.some((alert) => alert.text.startsWith(text.split(';')[0] ?? ''));
  const isKnown = (words: string): boolean =>
    !/--keep$|^volume accept/.test(words) ||
    (look?.troubles ?? []).filter(({ text }) => text.includes(words)).every(isTold);
  const advised = texts.flatMap((text) => [...text.matchAll(ADVICE)].map(([, words = '']) => words));
  return advised.filter(isKnown).map((words) => (words.startsWith('failover') ? `${words} --yes` : words));
}

/** Returns the facts that a piece of advice may change. */
function claimsOf(words: string): Record<string, null> {
  const stack = /production|staging/.exec(words)?.[0];
  const kinds = { rollback: ['release', 'token'], start: ['runs'], volume: ['home'], failover: ['home'] }[
    words.split(' ')[0] ?? ''
  ];
  return Object.fromEntries((kinds ?? []).map((kind) => [`${kind}:${stack}`, null]));
}

/**
 * Docker's own chains are gone after a flush of the firewall, and only a restart of Docker brings them back.
 */
async function restartDocker(world: World, done: Set<string>): Promise<void> {
  for (const { text, subject } of world.history.look?.troubles ?? []) {
    const name = /\bh\d\b/.exec(`${subject} ${text}`)?.[0];
    if (!name || !text.includes('systemctl restart docker') || done.has(name)) continue;
    done.add(name);
    await world.bed.stopEngine(hostNamed(world, name).index);
    await world.bed.startEngine(hostNamed(world, name).index);
  }
}

/**
 * A release that was rolled back is a problem until the next one, and `status` could then never be wrongly
 * green.
 */
async function releaseAgain({ world, operator }: Calm, done: Set<string>): Promise<void> {
  for (const { text, subject } of world.history.look?.troubles ?? []) {
    const stack = STACKS.find((one) => subject.startsWith(one));
    if (!stack || !text.includes('it back to the previous version') || done.has(stack)) continue;
    done.add(stack);
    await operator.deploy(stack, `mended-${world.history.commands.length}`);
  }
}

export interface Calm {
  world: World;
  watch: Watch;
  operator: Operator;
  pick: Choose;
}

/** Returns the breaches; none: the promises hold. `roundAt` is the start of the round. */
export async function calm(calming: Calm, roundAt: number): Promise<Breach[]> {
  const { world, watch, operator, pick } = calming;
  const { history, bed } = world;
  const [calmAt, done] = [Date.now(), new Set<string>()];
  for (let changedAt = calmAt; ; await pause(2_000)) {
    watch.read();
    const look = await lookAt(world, pick(bed.hosts()), calmAt);
    history.look = look;
    const breaches = breachesOf(history);
    const isLong = look.at - changedAt > LONGEST_MS;
    const isQuiet = lastingOf(look).length === look.troubles.length || isLong;
    if (breaches.length === 0 && isQuiet) Object.assign(world.facts, look.facts);
    if (breaches.length === 0 ? isQuiet : isLong) return breaches;
    if (breaches.some(({ isFinal }) => isFinal)) return breaches.filter(({ isFinal }) => isFinal);
    // A person waits a moment for things to settle, and does one thing at a time.
    if (look.at - changedAt < 15_000) continue;
    await restartDocker(world, done);
    await releaseAgain(calming, done);
    const words = adviceOf(history, roundAt).find((one) => !done.has(one));
    if (words === undefined) continue;
    // A previous primary that returns with later writes opens the incident again.
    if (!words.includes('--keep') || done.has(`${words} once`)) done.add(words);
    done.add(`${words} once`);
    await operator.shoal(words, { claims: claimsOf(words) });
    changedAt = Date.now();
  }
}
