/**
 * Alerts on three real hosts, with two webhooks, a watcher and a mail server. Each test goes on where the
 * last has ended.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, type Host, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { moveToOwnDisk, whileFrozen } from '../../hosts/frozen-disk.ts';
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
  /** `late` is down while a host dies. */
  let [hook, late, watcher]: Receiver[] = [];
  let mail: Awaited<ReturnType<typeof startMailServer>>;
  /** the host that words the messages */
  let teller: Host;

  const told = (receiver: Receiver, state?: 'firing' | 'resolved') =>
    aboutLossOf(teller.name, receiver.hooked('/hook'), state);
  /**
   * On a slow machine a host is away for long enough to get its one follow-up, the second message of its
   * incident.
   */
  const statesAt = (receiver: Receiver) =>
    told(receiver)
      .filter(({ id, state }) => state !== 'firing' || !id.endsWith('-2'))
      .map(({ state }) => state);
  const untilTold = (receiver: Receiver, state: 'firing' | 'resolved') =>
    until(`${teller.name} is told as ${state}`, WAIT_MS, async () => told(receiver, state)[0]);
  const mailsAboutTeller = (): number =>
    mail.got.filter(({ head }) => new RegExp(`^Subject: .*\\b${teller.name}\\b`, 'm').test(head)).length;

  beforeAll(async () => {
    bed = await scene.mesh('alerts', 3);
    const address = gatewayOf(load(bed.name).subnet);
    [hook, late, watcher, mail] = [
      await startReceiver(address),
      await startReceiver(address),
      await startReceiver(address),
      await startMailServer({}, address),
    ];
    await scene.deploy(bed, 1, 'shop', STACK);
    await tell(bed.host(1), 'notify', 'add', `${hook.url}/hook`);
    await tell(bed.host(1), 'notify', 'add', `${late.url}/hook`, '--name', 'late');
    await tell(bed.host(1), 'notify', 'add', watcher.url, '--every', '2s');
    await tell(bed.host(1), 'notify', 'add', `smtp://${mail.withLogin}?tls=off`, '--to', 'ops@example.test');
  });

  afterAll(async () => {
    for (const server of [hook, late, watcher, mail]) server?.close();
    await bed?.down();
  });

  it('a deploy that works is not told, and a job that fails is', async () => {
    await scene.deploy(bed, 1, 'once', JOB, '-d');
    const first = await until('a message', WAIT_MS, async () => hook!.hooked('/hook')[0]);
    expect(first.alerts).toMatchObject([{ kind: 'job-failed' }]);
    await tell(bed.host(1), 'rm', '--stack', 'once');
    teller = bed.hosts().find(({ name }) => name === first.from)!;
  });

  it('the death of the host that tells is told once, also by mail, and a receiver that is down holds up no other', async () => {
    const other = bed.host((teller.index % 3) + 1);
    late!.close();
    const began = performance.now();
    await bed.kill(teller.index);
    const { at, alerts } = await untilTold(hook!, 'firing');
    scene.measured('a dead host that was the one to tell is told after', at - began);
    expect(alerts[0]).toMatchObject({ kind: 'host-failed', subject: { name: teller.name } });
    const { data: problems } = await scene.api(other).call('GET /alerts', {});
    expect(problems).toContainEqual(expect.objectContaining({ kind: 'host-failed', severity: 'critical' }));
    await until('the watcher is called', WAIT_MS, async () => watcher!.got.some((call) => call.at > at));
    await until('the mail', WAIT_MS, () => mailsAboutTeller() > 0);
    await until('the list of targets has the failure', WAIT_MS, async () => {
      const { data: targets } = await scene.api(other).call('GET /notify', {});
      return targets.some(({ name, error, waiting }) => name === 'late' && error !== null && waiting > 0);
    });
  });

  it('its return is told once, and the receiver that was down gets both messages in order', async () => {
    await late!.reopen();
    await bed.raise(teller.index);
    for (const receiver of [hook!, late!]) {
      await untilTold(receiver, 'resolved');
      expect(statesAt(receiver)).toEqual(['firing', 'resolved']);
    }
    await until('the last mail', WAIT_MS, () => mailsAboutTeller() >= 2);
    expect(mailsAboutTeller()).toBeLessThanOrEqual(3);
  });

  it('a host whose disk hangs hands over the alerts, is told by another host, and recovers by itself', async () => {
    // A restart may move the duty, so all hosts get their disks before we find out who has it.
    for (const host of bed.hosts()) await moveToOwnDisk(bed, host);
    await scene.untilAllAlive(bed);
    const before = hook!.hooked('/hook').length;
    const news = () => hook!.hooked('/hook').slice(before);
    await scene.deploy(bed, 1, 'again', JOB, '-d');
    const { from } = await until('the failed job is told', WAIT_MS, async () =>
      news().find(({ alerts }) =>
        alerts.some(({ kind, state }) => kind === 'job-failed' && state === 'firing'),
      ),
    );
    const hung = bed.hosts().find(({ name }) => name === from)!;
    const other = bed.host((hung.index % 3) + 1);
    const untilHungIs = (state: 'firing' | 'resolved') =>
      until(
        `${hung.name} is told as ${state}`,
        WAIT_MS,
        async () => aboutLossOf(hung.name, news(), state)[0],
      );

    await whileFrozen(bed, hung, async () => {
      const began = performance.now();
      await tell(other, 'scale', '-d', 'shop_web=5');
      await until(`${hung.name} is stalled`, WAIT_MS, async () =>
        (await scene.hostsAt(other)).some(({ name, state }) => name === hung.name && state === 'stalled'),
      );
      scene.measured('a host with a frozen disk is stalled after', performance.now() - began);
      const message = await untilHungIs('firing');
      scene.measured('a host with a frozen disk is told after', message.at - began);
      expect(message.from).not.toBe(hung.name);
      const refused = await bed.shoal(hung.index, 'scale', 'shop_web=4');
      expect(refused.stderr).toContain('its disk has not finished a write');
    });

    await untilHungIs('resolved');
    await tell(hung, 'scale', 'shop_web=4');
  });
});
