// Many hosts join at the same moment, as a tool such as Ansible makes them. The agents share this machine's
// cores.
import { afterAll, expect, it } from 'vitest';
import { createClient } from '../../../cli/connection/client/client.ts';
import { createHost, endAll, type Host, inviteOf, on, startAgent } from '../../cli/hosts.ts';
import { measured, timed } from '../../hosts/scenario.ts';

/**
 * With more than 12 agents a core, handshakes outlast their fixed limit of 3 s. Each agent takes about 100 MB
 * of memory.
 */
const JOINERS = Number(process.env['SHOAL_TEST_JOINERS'] ?? 12);

afterAll(endAll);

async function started(name: string): Promise<Host> {
  const host = await createHost(name);
  const agent = await startAgent(host, ['--socket', host.socket, '--engine', 'none']);
  // An agent that crashes says why only here.
  agent.stderr?.on('data', (text) => console.warn(`${name}: ${text}`));
  return host;
}

it(`${JOINERS} hosts that join at once all get in`, { timeout: 1_200_000 }, async () => {
  const first = await started('first');
  const others: Host[] = [];
  for (let index = 1; index <= JOINERS; index++) others.push(await started(`h${index}`));
  await on(first, 'init');
  const invite = await inviteOf(first, JOINERS);
  const joining = timed(async () => {
    const results = await Promise.all(others.map((host) => on(host, 'join', invite)));
    expect(results.filter(({ code }) => code !== 0)).toEqual([]);
  });
  measured(`${JOINERS} joins at once`, await joining);
  const states = async (): Promise<string[]> =>
    (await createClient(first.socket).call('GET /hosts', {})).data.map(({ state }) => state);
  await expect.poll(states, { timeout: 120_000 }).toEqual([first, ...others].map(() => 'alive'));
});
