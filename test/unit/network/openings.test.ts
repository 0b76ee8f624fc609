/** The place of shoal's iptables rules among those of Docker and of the administrator. */
import { describe, expect, it } from 'vitest';
import {
  ACCEPT_RULE_COMMENT,
  iptablesChanges,
  overlayAcceptRules,
} from '../../../agent/base/system/accept-rules.ts';

const END = '-m comment --comment shoal -j ACCEPT';
const WITHIN = `-s 10.208.0.0/12 -d 10.208.0.0/12 ${END}`;
const PORTS = `-m connmark --mark 0x5a000000/0xffff0000 ${END}`;
const [USER, DOCKER, DROP] = ['-j DOCKER-USER', '-j DOCKER-FORWARD', '-i eth0 -j DROP'];

type Chains = Record<'FORWARD' | 'DOCKER-USER', string[]>;

/** Returns the chains after the agent's commands, and checks that a second run changes nothing. */
function brought(chains: Chains, links: string[] = []): Chains {
  const wanted = overlayAcceptRules('10.208.0.0/12', 7_946, false, links);
  const changes = (): string[] => {
    const listed = Object.entries(chains).flatMap(([name, rules]) => [
      `-N ${name}`,
      ...rules.map((rule) => `-A ${name} ${rule}`),
    ]);
    return iptablesChanges(listed, ACCEPT_RULE_COMMENT, wanted);
  };
  for (const change of changes()) {
    const [, verb, chain, number = '1', rule = ''] = /^-(\w) (\S+) (?:(\d+) )?(.*)/.exec(change) ?? [];
    const rules = chains[chain as keyof Chains];
    if (verb === 'I') rules.splice(Number(number) - 1, 0, rule);
    else rules.splice(rules.indexOf(rule), 1);
  }
  expect(changes()).toEqual([]);
  return chains;
}

describe('the rules that accept forwarded packets', () => {
  it.each([
    ['at the first start', [USER, DOCKER], [DROP]],
    ['after an upgrade', [USER, DOCKER], [PORTS, WITHIN, DROP]],
    ['after Docker has inserted its rules again', [USER, DOCKER, PORTS, WITHIN], [DROP]],
    ['after a saved copy was loaded ahead', [PORTS, WITHIN, USER, PORTS, WITHIN, DOCKER], [DROP]],
  ])("stand between DOCKER-USER and Docker's own rules %s", (_when, FORWARD, user) => {
    expect(brought({ FORWARD, 'DOCKER-USER': user })).toEqual({
      FORWARD: [USER, PORTS, WITHIN, DOCKER],
      'DOCKER-USER': [DROP],
    });
  });

  it("stand behind every rule that Docker's ports obey", () => {
    const { FORWARD } = brought({ FORWARD: [DROP, USER, DROP, DOCKER, DROP], 'DOCKER-USER': [] });
    expect(FORWARD).toEqual([DROP, USER, DROP, PORTS, WITHIN, DOCKER, DROP]);
  });

  it('are left out while no packet passes DOCKER-USER', () => {
    expect(brought({ FORWARD: [PORTS, DROP], 'DOCKER-USER': [DROP] }).FORWARD).toEqual([DROP]);
  });

  it('stay ahead of a later DROP only for containers that arrive without the tunnel', () => {
    const chains = brought({ FORWARD: [USER], 'DOCKER-USER': [] }, ['eth0']);
    const exempt = [...chains['DOCKER-USER']];
    expect(exempt).toEqual(Array(2).fill(expect.stringContaining('-d 10.208.0.0/12 -i eth0 -m conntrack')));
    chains['DOCKER-USER'].unshift(DROP);
    expect(brought(chains, ['eth0'])['DOCKER-USER']).toEqual([...exempt, DROP]);
  });
});
