/** Alerts on three real hosts, with a webhook, a watcher and a mail server. Each test goes on where the last has ended. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, type Host, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { gatewayOf } from '../../hosts/network.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { load } from '../../hosts/state.ts';
import { aboutLossOf, type Receiver, startMailServer, startReceiver } from '../../receivers.ts';

const WAIT_MS = 180_000;
const STACK = `services:
  web: { image: ${WEB_IMAGE}, stop_grace_period: 1s, deploy: { replicas: 3 } }
`;
const JOB = `services:
  job:
    image: ${WEB_IMAGE}
    entrypoint: [sh, -c, exit 3]
    deploy: { mode: replicated-job, restart_policy: { condition: none } }
`;

describe.skipIf(!available().ok)('alerts on real hosts', () => {
  let bed: Bed;
  let [hook, watcher]: Receiver[] = [];
  let mail: Awaited<ReturnType<typeof startMailServer>>;
  /** the host that words the messages, the one that sends them unless that is the same, and the third */
  let [teller, sender, third]: Host[] = [];

  const told = ({ name }: Host, state?: 'firing' | 'resolved') =>
    aboutLossOf(name, hook!.hooked('/hook'), state);
  /** On a slow machine a host is away for long enough to get its one follow-up, the second message of its incident. */
  const statesOf = (host: Host) =>
    told(host)
      .filter(({ id, state }) => state !== 'firing' || !id.endsWith('-2'))
      .map(({ state }) => state);
  const untilTold = (host: Host, state: 'firing' | 'resolved') =>
    until(`${host.name} is told as ${state}`, WAIT_MS, async () => told(host, state)[0]);

  beforeAll(async () => {
    bed = await scene.mesh('alerts', 3);
    const address = gatewayOf(load(bed.name).subnet);
    [hook, watcher, mail] = [
      await startReceiver(address),
      await startReceiver(address),
      await startMailServer({}, address),
    ];
    await scene.deploy(bed, 1, 'shop', STACK);
    await tell(bed.host(1), 'notify', 'add', `${hook.url}/hook`);
    await tell(bed.host(1), 'notify', 'add', watcher.url, '--every', '2s');
    await tell(bed.host(1), 'notify', 'add', `smtp://${mail.withLogin}?tls=off`, '--to', 'ops@example.test');
  });

  afterAll(async () => {
    for (const server of [hook, watcher, mail]) server?.close();
    await bed?.down();
  });

  it('a deploy that works is not told, and a job that fails is', async () => {
    await scene.deploy(bed, 1, 'once', JOB, '-d');
    const first = await until('a message', WAIT_MS, async () => hook!.hooked('/hook')[0]);
    expect(first.alerts).toMatchObject([{ kind: 'job-failed' }]);
    await tell(bed.host(1), 'rm', '--stack', 'once');
    const rank = ({ name, address }: Host): number =>
      name === first.from ? 0 : address === first.peer ? 1 : 2;
    [teller, sender, third] = bed.hosts().toSorted((a, b) => rank(a) - rank(b));
  });

  it('the death of the host that tells is told once, also by mail, and so is its return', async () => {
    const began = performance.now();
    await bed.kill(teller!.index);
    const { at, alerts } = await untilTold(teller!, 'firing');
    scene.measured('a dead host that was the one to tell is told after', at - began);
    expect(alerts[0]).toMatchObject({ kind: 'host-failed', command: `shoal events --host ${teller!.name}` });
    expect(await tell(third!, 'alerts')).toContain(`critical: ${teller!.name} has failed`);
    await until('the watcher is called', WAIT_MS, async () => watcher!.got.some((call) => call.at > at));
    await bed.raise(teller!.index);
    await untilTold(teller!, 'resolved');
    expect(statesOf(teller!)).toEqual(['firing', 'resolved']);
    const subjects = () =>
      mail.got.flatMap(
        ({ head }) => new RegExp(`^Subject: \\[shoal\\] (\\w+): ${teller!.name} `, 'm').exec(head)?.[1] ?? [],
      );
    await until('the last mail', WAIT_MS, async () => subjects().includes('Resolved'));
    expect(subjects().join()).toMatch(/^Critical,(Critical,)?Resolved$/);
  });

  it('a receiver that is down gets the message later, and the other targets do not wait', async () => {
    hook!.close();
    const began = performance.now();
    await bed.kill(sender!.index);
    await until('the mail', WAIT_MS, async () =>
      mail.got.some(({ body }) => body.includes(`Critical: ${sender!.name} has failed`)),
    );
    scene.measured('the mail about another dead host has come after', performance.now() - began);
    await until('ls tells of it', WAIT_MS, async () =>
      /webhook +failing .*refuses the connection; \d+ messages? wait/.test(
        await tell(third!, 'notify', 'ls'),
      ),
    );
    await bed.raise(sender!.index);
    await scene.untilAllAlive(bed);
    await hook!.reopen();
    await untilTold(sender!, 'resolved');
    expect(statesOf(sender!)).toEqual(['firing', 'resolved']);
  });

  it('ten flaps make at most three messages', async () => {
    const stateOf = async () =>
      (await scene.hostsAt(teller!)).find(({ name }) => name === third!.name)?.state;
    const before = hook!.hooked('/hook').length;
    for (let flap = 0; flap < 10; flap++) {
      await bed.cut(third!.index);
      await until('it has failed', WAIT_MS, async () => (await stateOf()) === 'failed');
      if (flap === 0) await untilTold(third!, 'firing');
      await bed.heal(third!.index);
      await scene.untilAllAlive(bed);
    }
    await untilTold(third!, 'resolved');
    expect(
      hook!
        .hooked('/hook')
        .slice(before)
        .map(({ title }) => title),
    ).toSatisfy((titles) => titles.length <= 3);
  });
});
