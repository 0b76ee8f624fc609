/**
 * The ports of domains against those that tasks listen on, and the law that slow starts pass (rules C32,
 * E24).
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { routesInLabel } from '../../../../protocol/model/services/routes.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { domainReadiness, whyAwaitingProbe } from '../../../../protocol/views/release/front-page.ts';
import { probedMesh } from '../probed.ts';
import { deploying, spec } from '../users.ts';

const Labels = { 'shoal.host': 'http://a.test' };

it.each([
  ['3000', 'a.test', 3000, 'ready'],
  ['80-3000', 'a.test', 80, 'ready'],
  ['3000-9229', 'a.test', 80, 'failed'],
  ['5432', 'a.test', 80, 'failed'],
  ['3000', 'a.test:80', 80, 'failed'],
])('with the ports %s, the new domain %s gets port %i and is %s', async (ports, name, port, standing) => {
  const { tell, state, run } = probedMesh(1, () => ({ status: 200 }));
  tell(deploying('s', [spec('s_web', { Image: `web:listen-1-${ports}` })]));
  await run(60);
  expect(tell({ command: 'expose', service: 's_web', routes: routesInLabel(`http://${name}`) })).toBe('');
  const domain = domainsOf(state())[0]!;
  expect([domain.routes[0]?.port, domainReadiness(state(), domain)]).toEqual([port, 'waiting']);
  await run(1);
  expect(domainReadiness(state(), domain)).toBe(standing);
  expect(listProblems(state()).map(({ kind }) => kind)).toEqual(
    standing === 'ready' ? [] : ['not-listening'],
  );
});

it.each([0, 60])(
  'a first task that listens elsewhere gets 45 s and its start_period of %i s',
  async (seconds) => {
    const { tell, state, held, run } = probedMesh(1, () => ({ status: 200 }));
    const Healthcheck = { Test: ['NONE'], StartPeriod: seconds * 1e9 };
    tell(deploying('s', [spec('s_web', { Image: 'web:listen-1-3000', Healthcheck }, { Labels })]));
    await run(seconds + 35);
    expect([listProblems(state()), whyAwaitingProbe(state(), held('s_web')!)]).toEqual([
      [],
      expect.any(String),
    ]);
    await run(20);
    const cause = expect.stringContaining('shoal.host: http://a.test:3000');
    expect(listProblems(state())).toMatchObject([{ kind: 'not-listening', severity: 'critical', cause }]);
  },
);

it('law: a good release never has a problem, however it starts', () => {
  const start = fc.record({
    seconds: fc.integer({ min: 0, max: 70 }),
    status: fc.constantFrom(0, 200, 302, 401, 404, 426, 503),
    firstAnswers: fc.subarray([{ status: 502 }, { status: 500 }, { status: 400, flaw: 'rejected' as const }]),
  });
  const law = fc.property(fc.tuple(start, start), async (starts) => {
    const { tell, state, held, run } = probedMesh(2, (image) => {
      const { status, firstAnswers } = starts[Number(image[1])]!;
      return firstAnswers.shift() ?? { status };
    });
    for (const [at, { seconds }] of starts.entries()) {
      tell(deploying('s', [spec('s_web', { Image: `v${at}:listen-${seconds}-80` }, { Labels })]));
      for (let second = 0; second < 1.5 * seconds + 25; second++) {
        await run(1);
        expect(listProblems(state()).filter(({ severity }) => severity === 'critical')).toEqual([]);
      }
      for (const host of [1, 2]) expect(whyAwaitingProbe(state(host), held('s_web', host)!)).toBeNull();
    }
  });
  return fc.assert(law, {
    numRuns: Number(process.env['SHOAL_TEST_SEEDS'] ?? 5),
    seed: 1,
    endOnFailure: true,
  });
});
