/** Plays steps through the command line, and throws a `Breach` where the mesh departs from the oracle. */

import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { DEFAULT_TUNABLES } from '../../../protocol/base/config.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { boot, cutPower } from '../../../sim/machine/host.ts';
import { alive, createMesh, heal, runFor, split } from '../../../sim/mesh/mesh.ts';
import { type Ran, shoal } from '../../cli/run.ts';
import { createProber } from '../../unit/mesh/probed.ts';
import { tasksAround } from '../whole/clients.ts';
import { addressesOf, type Bounds, Breach, breachesAtRest, breachesNow } from './breaches.ts';
import { composeFile, imageModel, imageOf } from './files.ts';
import {
  after,
  askedBy,
  changedBy,
  entriesOf,
  firstStack,
  frontOf,
  isUpset,
  SECOND_VERSION,
  type Sequence,
  type Stack,
  type Step,
  wantedIn,
} from './oracle.ts';
import { advance, openTerminal } from './terminal.ts';

/**
 * In seconds. A deploy stalls after a minute, or after five if it has lost a host, and a container that
 * crashes is started again within a minute.
 */
const TIME = {
  accident: 4,
  recovery: 40,
  stall: 100,
  lostHost: 330,
  undo: 30,
  update: 90,
  restart: 65,
  rest: 10,
  command: 600,
};

class Play {
  readonly #mesh;
  readonly #told: string[] = [];
  /** new containers of this image crash */
  #broken = '';
  readonly #probe = createProber((image) => ({ status: image.endsWith('500') ? 500 : 200 }));
  #terminal = { dir: '', sockets: [''] };
  #stack: Stack;
  #bounds: Bounds;
  #step: Step = { command: 'file' };

  constructor({ seed = 1, action }: Sequence) {
    const { firstTaskMs, laterTaskMs } = DEFAULT_TUNABLES;
    this.#stack = firstStack(action);
    this.#bounds = { releases: entriesOf(wantedIn(this.#stack)), answering: [], isShaken: true };
    this.#mesh = createMesh({
      hosts: 2,
      seed,
      range: parseAddressRange('10.208.0.0/12')!,
      tunables: { firstTaskMs, laterTaskMs },
      image: (image) => ({
        ...imageModel(image, image === this.#broken),
        ...(this.#step.accident === 'slow pull' && { pullMs: 20_000 }),
        ...(this.#step.accident === 'slow stop' && { stopMs: 8_000 }),
      }),
    });
  }

  async begin(): Promise<void> {
    runFor(this.#mesh, 5_000);
    this.#terminal = await openTerminal(this.#mesh);
    for (const command of ['secret set', 'file'] as const) {
      const { code } = await this.#wait(this.#give({ command }, 0, 0));
      if (code !== 0) throw new Error(`the first deploy has failed\n${this.#told.join('\n')}`);
    }
    await this.#rest([this.#stack]);
  }

  #tell(text: string): void {
    this.#told.push(`${(this.#mesh.world.now / 1_000).toFixed(1)} s ${text}`);
  }

  #expectNone(breaches: string[]): void {
    if (breaches.length === 0) return;
    this.#tell('the law is broken');
    throw new Breach(breaches, this.#told);
  }

  async #pass(seconds: number, isOver = (): boolean => false): Promise<void> {
    for (let second = 0; second < seconds && !isOver(); second++) {
      for (const host of alive(this.#mesh)) await this.#probe(host);
      await advance(this.#mesh, 1_000);
      this.#expectNone(breachesNow(this.#mesh, this.#bounds));
      this.#forgetOlderData();
    }
  }

  /** Once a migration or a sound database has started, no earlier one may start. */
  #forgetOlderData(): void {
    for (const { plan } of tasksAround(this.#mesh, this.#mesh.hosts[0]!)) {
      const [name, release] = this.#bounds.releases.findLast((one) => imageOf(...one) === plan.image) ?? [];
      if (name !== 'migrate' && (name !== 'db' || release!.flaw || this.#step.command === 'stack rollback'))
        continue;
      this.#bounds.releases = this.#bounds.releases.filter(
        ([other, { version }]) => other !== name || version >= release!.version,
      );
    }
  }

  async #wait<T>(running: Promise<T>): Promise<T> {
    let isOver = false;
    const ended = running.finally(() => (isOver = true));
    ended.catch(() => undefined);
    await this.#pass(TIME.command, () => isOver);
    this.#expectNone(isOver ? [] : ['the command never ends']);
    return ended;
  }

  #docker(path: string, body?: object): Promise<unknown> {
    const options = { socketPath: this.#terminal.sockets[0], path, method: body ? 'POST' : 'GET' };
    return new Promise((resolve, reject) => {
      const sent = request(options, (answer) =>
        answer.statusCode === 200 ? resolve(json(answer)) : json(answer).then(reject),
      );
      sent.on('error', reject).end(JSON.stringify(body));
    });
  }

  #inspect() {
    const answer = this.#docker(`/services/s_${frontOf(this.#stack.lists)}`);
    return answer as Promise<{ ID: string; Version: { Index: number }; Spec: ServiceSpec }>;
  }

  async #give(step: Step, version: number, host: number): Promise<Pick<Ran, 'code'>> {
    const { dir, sockets } = this.#terminal;
    const file = askedBy(this.#stack, step, version);
    const front = frontOf(file);
    const [name, release] = changedBy(this.#stack, step, version)[0] ?? [front, file[front]!];
    if (step.command === 'docker') {
      const { ID, Version, Spec } = await this.#inspect();
      Spec.TaskTemplate.ContainerSpec.Image = imageOf(name, release);
      await this.#docker(`/services/${ID}/update?version=${Version.Index}`, Spec);
      return { code: 0 };
    }
    writeFileSync(join(dir, `${host}.yaml`), composeFile(this.#stack, file));
    writeFileSync(join(dir, 'password'), `password${version}`);
    const line = {
      file: `deploy -f ${host}.yaml --prune --yes`,
      only: `deploy -f ${host}.yaml --only ${front}`,
      update: `update s_${name} --image ${imageOf(name, release)}`,
      restart: `update s_${front} --force`,
      'secret set': 'secret set password password',
      rollback: `rollback s_${front}`,
      'stack rollback': 'rollback s --yes',
      scale: `scale s_${front}=${after(this.#stack, { command: 'scale' }, version, true).replicas}`,
      stop: 'stop s_worker',
      start: 'start s_worker',
    }[step.command];
    const args = [...line.split(' '), ...(step.accident === 'no watcher' ? ['-d'] : [])];
    const ran = await shoal(args, { socket: sockets[host]!, cwd: dir });
    this.#tell(`h${host + 1}: shoal ${args.join(' ')} exits with ${ran.code}\n${ran.err}`.trim());
    return ran;
  }

  async #reboot(hosts = this.#mesh.hosts, seconds = 2): Promise<void> {
    this.#tell(`${hosts.map(({ name }) => name)} lose power`);
    this.#bounds.isShaken = true;
    hosts.forEach(cutPower);
    await this.#pass(seconds);
    hosts.forEach(boot);
    await this.#pass(TIME.recovery);
    this.#bounds.isShaken = false;
  }

  /** Gives the command to h2, which lacks the database, and returns its exit code. */
  async #giveWithAccident(step: Step, version: number): Promise<number> {
    const { accident } = step;
    const [one, two] = this.#mesh.hosts;
    const part = async (): Promise<void> => {
      this.#bounds.isShaken = true;
      split(this.#mesh, [one!], [two!]);
      await this.#pass(TIME.recovery);
    };
    if (accident === 'rival') await part();
    const running = this.#give(step, version, accident === 'rival' ? 0 : 1);
    if (accident) await this.#pass(TIME.accident);
    if (accident === 'dead judge') await this.#reboot([two!], TIME.stall);
    if (accident === 'reboot') await this.#reboot();
    if (accident === 'split') await part();
    if (accident === 'overlap') {
      const { code } = await this.#wait(this.#give(NEW_IMAGE, version + SECOND_VERSION, 0));
      this.#expectNone(code === 0 ? [] : [`the second command exits with ${code}`]);
    }
    const { code } = await this.#wait(running);
    if (accident === 'rival') await this.#wait(this.#give(RIVAL, version + SECOND_VERSION, 1));
    heal(this.#mesh);
    if (isUpset(step)) await this.#pass(step.flaw?.[1] === 'no host' ? TIME.lostHost : TIME.stall);
    if (accident === 'no watcher' && step.flaw) await this.#pass(TIME.stall);
    return code;
  }

  /** The mesh must become one of these stacks in time, and then stay so and start no container. */
  async #rest(stacks: Stack[], limit = TIME.update, seconds = TIME.rest): Promise<void> {
    const starts = () => this.#mesh.hosts.reduce((sum, { engine }) => sum + engine.started.length, 0);
    for (let second = 0, calm = 0; calm < seconds; second++) {
      const known = starts();
      await this.#pass(1);
      const found = stacks.map((stack) => ({ stack, breaches: breachesAtRest(this.#mesh, stack) }));
      const { stack, breaches } = found.find((one) => one.breaches.length === 0) ?? found[0]!;
      this.#stack = stack;
      if (starts() > known && this.#stack.trying.length === 0) breaches.push('containers keep starting');
      if (second >= limit) this.#expectNone(breaches);
      calm = breaches.length === 0 ? calm + 1 : 0;
    }
    this.#bounds.isShaken = false;
    if (this.#stack.trying.length === 0) await this.#expectSettings();
  }

  /** Docker's API shows the settings that clients don't notice. */
  async #expectSettings(): Promise<void> {
    const { monitor, endpointMode = 'vip', team } = wantedIn(this.#stack)[frontOf(this.#stack.lists)]!;
    const { UpdateConfig, EndpointSpec, Labels } = (await this.#wait(this.#inspect())).Spec;
    const shown = [
      UpdateConfig?.Monitor && `${UpdateConfig.Monitor / 1e9}s`,
      EndpointSpec?.Mode ?? 'vip',
      Labels?.['team'],
    ];
    const expected = [monitor, endpointMode, team];
    this.#expectNone(
      shown.join() === expected.join() ? [] : [`the settings are [${shown}] instead of [${expected}]`],
    );
  }

  #setBounds(step: Step, version: number, outcomes: Stack[]): void {
    const before = this.#stack;
    const stacks = [before, ...outcomes];
    const second = { rival: RIVAL, overlap: NEW_IMAGE }[step.accident as string];
    const others = second ? changedBy(before, second, version + SECOND_VERSION) : [];
    const opened = stacks.map((one) => Object.values(wantedIn(one)).flatMap(addressesOf));
    const isAnswered = (address: string): boolean =>
      opened.every((all) => all.includes(address) || all.includes(address.split('/')[0]!));
    const tried = changedBy(before, step, version);
    this.#bounds = {
      releases: [
        ...stacks.flatMap((one) => [...entriesOf(wantedIn(one)), ...one.leftovers, ...one.trying]),
        ...tried,
        ...others,
      ],
      answering: [...new Set([...opened.flat(), ...tried.flatMap(([, one]) => addressesOf(one))])].filter(
        isAnswered,
      ),
      isShaken: false,
    };
  }

  async take(step: Step, version: number): Promise<void> {
    const before = this.#stack;
    const front = frontOf(before.lists);
    const verdicts = step.flaw ? [false] : isUpset(step) ? [true, false] : [true];
    const outcomes = verdicts.map((works) => after(before, step, version, works));
    this.#tell(JSON.stringify(step));
    this.#step = step;
    this.#setBounds(step, version, outcomes);
    if (step.flaw && !step.edits)
      this.#broken = imageOf(front, before.lists[front]!.at(step.command === 'rollback' ? -2 : -1)!);
    const code = await this.#giveWithAccident(step, version);
    const isDetached = step.accident === 'no watcher';
    const fails = !isDetached && (step.flaw !== undefined || step.accident === 'overlap');
    // A command that an accident breaks off may fail, whatever the verdict. Exit code 0 is final.
    const mayFail = isUpset(step) || (step.command === 'stack rollback' && before.lastFile?.length === 0);
    this.#expectNone(
      code === Number(fails) || (mayFail && code !== 0) ? [] : [`the command exits with ${code}`],
    );
    if (step.flaw) await this.#rest(outcomes, TIME.undo, TIME.restart);
    else await this.#rest(code === 0 ? outcomes.slice(0, 1) : outcomes);
    if (step.command !== 'rollback') this.#broken = '';
    if (!step.thenReboots) return;
    await this.#reboot();
    await this.#rest([this.#stack]);
  }
}

const NEW_IMAGE: Step = { command: 'update', edits: ['image'] };
/** The other side of a split takes this file after the step's own command has ended. */
const RIVAL: Step = { command: 'file', edits: ['image'], flaw: ['web', 'crash'] };

export async function play(sequence: Sequence): Promise<void> {
  const game = new Play(sequence);
  await game.begin();
  for (const [at, step] of sequence.steps.entries())
    await game.take(at === sequence.steps.length - 1 ? { ...step, thenReboots: true } : step, at + 1);
}
