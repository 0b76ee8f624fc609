/**
 * Commands for cores driven by hand: which there are, which hears which, what their engines report, and time.
 */

import type { Effect } from '../../../protocol/base/effect.ts';
import type { TcpProbeOutcome } from '../../../protocol/base/input.ts';
import { publishCertAndHost } from '../../../protocol/membership/verdict/self.ts';
import {
  addCore,
  type Core,
  coreNamed,
  engineUp,
  feed,
  hand,
  hearAll,
  rowsOf,
  settleCore,
  TICK_MS,
  wait,
} from '../cores.ts';
import { type Args, millis, word } from '../parse.ts';
import { generationName, type Handler, type Session, slotName } from '../session.ts';

const OUTCOMES: TcpProbeOutcome[] = ['open', 'refused', 'timeout', 'unreachable'];

export const coreCommands: Record<string, Handler> = {
  /**
   * `cores a b c`, `cores s*100 seen=s1,s77 labels=s77:disk=ssd engines=up`: all cores hold each other's rows
   * and hear each other, or only those in `seen` do; without `engines=up` none can run anything
   */
  cores: ({ cores }, args) => {
    const names = args.words.flatMap(expand);
    const [labelled, label] = (args.options.get('labels') ?? '').split(/:(.*)/);
    const [key = '', value = ''] = (label ?? '').split('=');
    for (const name of names) addCore(cores, name, name === labelled ? { [key]: value } : {});
    const all = names.map((name) => coreNamed(cores, name));
    if (args.options.get('engines') === 'up') for (const core of all) engineUp(cores, core);
    const seeing = (args.options.get('seen')?.split(',') ?? names).map((name) => coreNamed(cores, name));
    for (const to of seeing) for (const from of all) if (from !== to) hand(cores, to, from, rowsOf(from));
    hearAll(cores, seeing);
    // These cores know what the other cores' stores held, so they may release claims. With an engine they
    // would also bid.
    for (const { state } of seeing) state.local.isReady = state.local.engine === null;
  },

  /** `named c b`: c takes the name b, which another host has too */
  named: ({ cores }, args) => {
    const core = coreNamed(cores, word(args, 0, 'a core'));
    core.state.facts.name = word(args, 1, 'a name');
    publishCertAndHost(core.state);
    settleCore(cores, core);
  },

  /** `link a b`: the two connect, and from now on their messages to each other travel during `wait` */
  link: ({ cores }, args) => {
    const a = coreNamed(cores, word(args, 0, 'a core'));
    const b = coreNamed(cores, word(args, 1, 'another core'));
    feed(cores, a, { kind: 'peerUp', host: b.state.self });
    feed(cores, b, { kind: 'peerUp', host: a.state.self });
  },

  /** `deaf a<-c`: from now on a hears nothing from c */
  deaf: ({ cores }, args) => {
    const [to = '', from = ''] = word(args, 0, 'a<-c').split('<-');
    cores.deaf.set(`${from}>${to}`, cores.now);
  },

  /**
   * `answers c refused`, `answers c:8080 open`: the result of TCP connects to c's agent or to one of its
   * ports
   */
  answers: ({ cores }, args) => {
    const outcome = OUTCOMES.find((known) => known === args.words[1]);
    if (!outcome) throw new Error(`an answer is one of ${OUTCOMES.join(', ')}`);
    cores.answers.set(word(args, 0, 'a core'), outcome);
  },

  /** `wait 3s`: time with heartbeats, timers and probes; rows travel only between linked cores */
  wait: ({ cores }, args) => wait(cores, millis(word(args, 0, 'a duration'))),

  /** `late a 300ms`: time passes while a's timers cannot fire; then all that are due fire */
  late: (session, args) => {
    const { cores } = session;
    const core = coreNamed(cores, word(args, 0, 'a core'));
    cores.now += millis(word(args, 1, 'a duration'));
    for (const { timer, token } of core.timers.splice(0)) feed(cores, core, { kind: 'timer', timer, token });
  },

  /** `engine a up`: a's engine is there and runs nothing; after a wait the core takes part in auctions */
  engine: ({ cores }, args) => {
    const core = coreNamed(cores, word(args, 0, 'a core'));
    engineUp(cores, core);
    wait(cores, core.state.config.tunables.resumeAloneMs + TICK_MS);
  },

  /** `pulled a web:1`: a's engine has the image */
  pulled: ({ cores }, args) => {
    const core = coreNamed(cores, word(args, 0, 'a core'));
    const event = { event: 'pulled', image: word(args, 1, 'an image') } as const;
    feed(cores, core, { kind: 'engine', event });
  },

  /** `asked a`: what a has asked of its engine since the last look */
  asked: (session, args) => {
    const core = coreNamed(session.cores, word(args, 0, 'a core'));
    const lines = core.effects.splice(0).flatMap((effect) => askedOf(session, core, effect));
    return lines.length > 0 ? lines : ['nothing'];
  },

  clock: (session, args) => setClock(session, args),
};

/** `s*3` -> s1 s2 s3 */
function expand(text: string): string[] {
  const [prefix = '', count] = text.split('*');
  return count === undefined ? [text] : Array.from({ length: Number(count) }, (_, i) => `${prefix}${i + 1}`);
}

function askedOf(session: Session, core: Core, effect: Effect): string[] {
  if (effect.kind !== 'engine') return [];
  const { op } = effect;
  if (op.op === 'pull') return [`pull ${op.image}`];
  if (op.op === 'inventory') return [];
  if (op.op === 'fence') return [`${op.isFrozen ? 'freeze' : 'thaw'} ${op.name}`];
  if (op.op === 'look') return [`look for ${op.requirements.join(' ')}`];
  const [slot = '', generation = ''] = (op.op === 'start' ? op.container.claim : op.claim).split('|');
  const name = slotName(session, core.state, slot);
  return [`${op.op} ${name} ${generationName(session, slot.split('.')[0] ?? '', generation)}`];
}

/** `clock h2 +1d`, `clock h2 1970`, `clock all +35d`: sets wall clocks, of cores and of a mesh alike */
function setClock({ cores, mesh }: Session, args: Args): void {
  const name = word(args, 0, 'a host');
  const to = word(args, 1, 'an offset');
  const all: { name: string; clockOffsetMs: number }[] = mesh ? mesh.hosts : [...cores.byName.values()];
  const found = all.filter((host) => name === 'all' || host.name === name);
  if (found.length === 0) throw new Error(`no host is named ${name}`);
  for (const host of found) host.clockOffsetMs = to === '1970' ? SINCE_1970 : to === 'right' ? 0 : millis(to);
}

/** A machine whose clock has no battery starts in 1970. */
const SINCE_1970 = -1_772_323_200_000;
