/** A port of a stack with a site opens where its service belongs now (rule E1). */

import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { planFailover } from '../../../../protocol/control/commands/volumes/failover.ts';
import { ingressPortsToOpen } from '../../../../protocol/network/overlay/ingress-ports.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { serviceReport } from '../../../../protocol/views/queries/services.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { load } from '../../compose/load-text.ts';
import { hostOf } from '../scenario.ts';
import { deploying, usersMesh } from '../users.ts';

const WEB = 'web: {image: web, ports: ["81:80"]}';
const DB = 'db: {image: db, ports: ["82:80"], volumes: ["rows:/data"]}';

/** The stack's site is h3 alone, which loses power. */
function withHomeDown(services: string, volumes = '') {
  const world = usersMesh(3, { range: parseAddressRange('10.208.0.0/21')!, home: ['h3'] });
  const { mesh, tell, state } = world;
  const file = load(`x-shoal: {site: home}\nservices: {${services}}\nvolumes: {${volumes}}`);
  expect(tell(deploying('st', file.services))).toBe('');
  runFor(mesh, 180_000);
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 120_000);
  const openOn = (port: number) =>
    [1, 2].filter((at) => ingressPortsToOpen(state(at))?.some((one) => one.port === port && !one.isConfined));
  const reports = () => [...state().services.values()].map((one) => serviceReport(state(), one));
  const problems = () => listProblems(state(), reports()).filter(({ kind }) => kind === 'port-closed');
  return { ...world, openOn, problems };
}

it('a site that is down opens nothing elsewhere, which is a problem', () => {
  const { openOn, problems } = withHomeDown(WEB);
  expect(openOn(81)).toEqual([]);
  expect(problems()).toMatchObject([
    { text: expect.stringContaining('81/tcp'), cause: expect.stringContaining('mode: ingress') },
  ]);
});

it('once the site has no hosts, the port opens only where a task runs', () => {
  const { mesh, tell, openOn, problems } = withHomeDown(WEB);
  expect(tell({ command: 'removeHost', host: 'h3', force: true, confirm: 'all' })).toBe('');
  runFor(mesh, 30_000);
  const runners = [1, 2].filter((at) => hostOf(mesh, at).engine.started.length > 0);
  expect(runners).toHaveLength(1);
  expect([openOn(81), problems()]).toEqual([runners, []]);
});

it("a failover takes the stack's ports to the new site, and its plan names them", () => {
  const { mesh, tell, state, openOn, problems } = withHomeDown(
    `${WEB}, ${DB}`,
    'rows: {x-shoal: {copies: 1, every: 1m}}',
  );
  const planned = planFailover(state(), 'st');
  if ('code' in planned) throw new Error(planned.message);
  expect(planned.plan.notes).toContain('port 82/tcp of st_db opens on h1, h2');
  expect(openOn(82)).toEqual([]);
  const { volume, host } = planned.steps[0]!;
  expect(tell({ command: 'takeOver', volume, host, isForced: true })).toBe('');
  runFor(mesh, 60_000);
  expect([openOn(81), openOn(82), problems()]).toEqual([[1, 2], [1, 2], []]);
});
