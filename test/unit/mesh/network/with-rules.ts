/** A mesh with two access rules, for the tests of private names. */

import type { AccessRuleChange } from '../../../../protocol/base/contract/access.ts';
import { formatAccessRule } from '../../../../protocol/base/formats/access.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { planComposeDown } from '../../../../protocol/control/down/plan.ts';
import { setAccessRuleCommands } from '../../../../protocol/network/domains/access/rules.ts';
import { accessRulesOfRoute } from '../../../../protocol/network/domains/access/sites.ts';
import { proxyPlan } from '../../../../protocol/network/domains/proxy.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { CI, deploying, spec, usersMesh } from '../users.ts';

export const BELOW = '*.preview.test';

export const site = (name: string, host: string, access?: string, rest = {}) =>
  spec(name, {}, { Labels: { 'shoal.host': host, ...(access && { 'shoal.access': access }) }, ...rest });

export function withRules() {
  const world = usersMesh(2);
  function set(name: string, change: Partial<AccessRuleChange>, user?: string): string {
    const plan = setAccessRuleCommands(
      world.state(),
      { name, ...change },
      user ? { name: user, hash: 'x' } : undefined,
    );
    return 'code' in plan ? plan.message : plan.commands.map((one) => world.tell(one)).join('');
  }
  for (const name of ['office', 'staff']) set(name, { allow: ['192.0.2.0/24'] });
  return {
    ...world,
    set,
    answer: (command: Command) => JSON.stringify(executeCommand(copyState(world.state()), command as never)),
    down: () => JSON.stringify(planComposeDown(world.state(), 'shop', { services: null }, CI)),
    deploy: (...services: ReturnType<typeof spec>[]) => world.tell(deploying('shop', services)),
    served: () =>
      proxyPlan(world.state(2))!.sites.flatMap(({ name, routes }) =>
        routes.map(
          (route) =>
            `${name}${route.path} ${accessRulesOfRoute(route).map(formatAccessRule).join(' + ') || 'open'}`,
        ),
      ),
    causes: () =>
      listProblems(world.state(2))
        .map(({ severity, cause }) => `${severity} ${cause}`)
        .join(),
  };
}
