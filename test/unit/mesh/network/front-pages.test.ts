/** Hosts probe the front pages of their tasks, and all hosts read the results (rule E24). */

import { describe, expect, it } from 'vitest';
import { WATCH_REQUESTS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { FrontPageResponse } from '../../../../protocol/base/formats/probed.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { findServedPages } from '../../../../protocol/views/queries/front-pages.ts';
import { frontPageDifferences, whyAwaitingProbe } from '../../../../protocol/views/release/front-page.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { probedMesh } from '../probed.ts';
import { deploying, spec, usersMesh } from '../users.ts';

const REJECTED = { status: 400, flaw: 'rejected' } as const;
const site = (Image: string, more = {}) =>
  deploying('www', [spec('www_web', { Image }, { Labels: { 'shoal.host': 'http://a.test' }, ...more })]);

it('finds that an application rejects its domain after ten minutes without an answer', async () => {
  let answer: Partial<FrontPageResponse> = {};
  const { tell, state, run } = probedMesh(1, () => answer);
  async function problemsAfter(next: typeof answer, minutes: number) {
    answer = next;
    await run(minutes * 60);
    return listProblems(state()).map(({ kind }) => kind);
  }
  tell(site('web:1'));
  expect(await problemsAfter({}, 10)).toEqual([]);
  expect(await problemsAfter(REJECTED, 6)).toEqual(['domain-fault']);
  expect(await problemsAfter({ status: 200 }, 0.1)).toEqual([]);
});

it('awaits the probe until a rejection is a problem, which ends with its version', async () => {
  const { tell, state, held, run } = probedMesh(2, (image) =>
    image === 'web:1' ? REJECTED : { status: 200 },
  );
  tell(site('web:1'));
  await run(2);
  for (let second = 0; second < 20 && whyAwaitingProbe(state(), held('www_web')!); second++) await run(1);
  expect(listProblems(state())).toMatchObject([{ kind: 'domain-fault' }]);
  tell(site('web:2'));
  expect(listProblems(state())).toEqual([]);
});

it.each(['start-first', 'stop-first'])('names a changed answer after an update with %s', async (Order) => {
  const moved = { status: 302, to: 'http://localhost:8000/' };
  const { tell, state, held, run } = probedMesh(2, (image) => (image === 'web:1' ? { status: 200 } : moved));
  const differences = [];
  for (const image of ['web:1', 'web:2', 'web:3']) {
    tell(site(image, { UpdateConfig: { Order } }));
    await run(40);
    differences.push(frontPageDifferences(state(), held('www_web')!));
  }
  expect(differences).toEqual([
    [],
    ['GET a.test/ answered 200, and now redirects to http://localhost:8000/'],
    [],
  ]);
});

it('names a silent page with its service, once the time for a start is over', async () => {
  const { tell, state, held, run } = probedMesh(1, (image) => (image === 'web:1' ? { status: 200 } : {}));
  const EndpointSpec = { Ports: [{ TargetPort: 8080, PublishedPort: 8081 }] };
  for (const Image of ['web:1', 'web:2']) {
    tell(deploying('www', [spec('www_web', { Image }, { EndpointSpec })]));
    await run(40);
  }
  expect.soft(frontPageDifferences(state(), held('www_web')!)).toEqual([]);
  await run(120);
  expect(frontPageDifferences(state(), held('www_web')!)).toEqual([
    'GET / at port 8080 of www_web answered 200, and now answers nothing',
  ]);
});

it.each([401, 403, 404])('names a recovery from %i only if it admits more visitors', async (status) => {
  const { tell, state, held, run } = probedMesh(1, (image) => ({ status: image === 'web:1' ? status : 200 }));
  for (const image of ['web:1', 'web:2']) {
    tell(site(image));
    await run(40);
  }
  expect(frontPageDifferences(state(), held('www_web')!)).toHaveLength(status === 404 ? 0 : 1);
});

it.each([
  [80, {}, ['http://localhost:80/']],
  [5432, {}, []],
  [80, { 'shoal.host': 'a.test' }, ['https://a.test/']],
  [80, { [WATCH_REQUESTS_LABEL]: 'false' }, []],
])('a service that publishes port %i, with the labels %j, has the pages %j', (TargetPort, Labels, urls) => {
  const { mesh, tell, state } = usersMesh(1);
  const EndpointSpec = { Ports: [{ TargetPort, PublishedPort: 8088 }] };
  expect(tell(deploying('www', [spec('www_web', {}, { Labels, EndpointSpec })]))).toBe('');
  runFor(mesh, 20_000);
  expect(findServedPages(state(), 'stack:www')).toMatchObject(urls.map((url) => ({ url })));
});

describe('a front page behind a published proxy', () => {
  const EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: 8088 }] };

  async function settled() {
    const page = { requests: 0, statuses: [200] as (number | null)[] };
    const { run, tell, state } = probedMesh(2, () => {
      page.requests += 1;
      return { status: (page.statuses.length > 1 ? page.statuses.shift() : page.statuses[0]) ?? 0 };
    });
    function release(web: object, Labels = {}): void {
      const services = [spec('www_nginx', {}, { EndpointSpec, Labels }), spec('www_web', web)];
      expect(tell(deploying('www', services))).toBe('');
    }
    async function problemsAfter(seconds: number) {
      await run(seconds);
      return listProblems(state(2));
    }
    release({});
    expect(await problemsAfter(400)).toEqual([]);
    return { page, release, problemsAfter, tell };
  }

  it('is a problem while it answers 500 after a release of its backend', async () => {
    const { page, release, problemsAfter } = await settled();
    page.statuses = [200, 502, 500];
    release({ Image: 'web:2' });
    expect(await problemsAfter(3_600)).toMatchObject([
      {
        kind: 'server-error',
        subject: { name: 'www_nginx' },
        fixes: expect.arrayContaining([
          expect.objectContaining({ command: expect.stringContaining('rollback www_web') }),
        ]),
      },
    ]);
    page.statuses = [502, null];
    expect(await problemsAfter(100)).toHaveLength(1);
    page.statuses = [200];
    expect(await problemsAfter(40)).toEqual([]);
  });

  it.each([[[503]], [[404]], [[500, 200]], [[502, 502, 502, 502, 200]]])(
    'is no problem with the statuses %j',
    async (statuses) => {
      const { page, release, problemsAfter } = await settled();
      page.statuses = statuses;
      release({ Image: 'web:2' });
      for (let second = 0; second < 30; second++) expect(await problemsAfter(1)).toEqual([]);
    },
  );

  it('is a problem if the proxy goes on answering 502', async () => {
    const { page, release, problemsAfter } = await settled();
    page.statuses = [502];
    release({ Image: 'web:2' });
    expect(await problemsAfter(60)).toMatchObject([{ cause: expect.stringContaining('status 502') }]);
  });

  it('is a problem soon after a maintenance page has hidden its failure', async () => {
    const { page, release, problemsAfter } = await settled();
    page.statuses = [503];
    release({ Image: 'web:2' });
    expect(await problemsAfter(35)).toEqual([]);
    page.statuses = [500];
    expect(await problemsAfter(10)).toHaveLength(1);
  });

  it('is no problem once the file says that the status is intended', async () => {
    const { page, release, problemsAfter } = await settled();
    page.statuses = [500];
    release({ Image: 'web:2' });
    expect(await problemsAfter(30)).toHaveLength(1);
    release({ Image: 'web:2' }, { [WATCH_REQUESTS_LABEL]: 'false' });
    expect(await problemsAfter(1)).toEqual([]);
  });

  it('is no second problem while a backend is down', async () => {
    const { page, tell, problemsAfter } = await settled();
    page.statuses = [500];
    const TaskTemplate = {
      ContainerSpec: { Image: 'web:1' },
      Placement: { Constraints: ['node.labels.db==1'] },
    };
    expect(tell(deploying('www', [{ Name: 'www_db', TaskTemplate }]))).toBe('');
    expect(await problemsAfter(120)).toMatchObject([{ subject: { name: 'www_db' } }]);
  });

  it('names a stopped backend', async () => {
    const { page, tell, problemsAfter } = await settled();
    page.statuses = [500];
    expect(tell({ command: 'stop', names: ['www_web'] })).toBe('');
    expect(await problemsAfter(60)).toMatchObject([
      { fixes: expect.arrayContaining([expect.objectContaining({ command: 'shoal start www_web' })]) },
    ]);
  });

  it('gets a request every five minutes while nothing changes', async () => {
    const { page, problemsAfter } = await settled();
    page.requests = 0;
    await problemsAfter(600);
    expect(page.requests).toBe(2);
    page.statuses = [500];
    expect(await problemsAfter(310)).toHaveLength(1);
  });
});

it('asks no front page while a service behind it is starting', async () => {
  let requests = 0;
  const { tell, run } = probedMesh(1, () => {
    requests += 1;
    return { status: 200 };
  });
  const web = spec('s_web', { Image: 'web:listen-1-80' }, { Labels: { 'shoal.host': 'a.test:80' } });
  const app = spec('s_app', { Image: 'app:slow-20', Healthcheck: { Test: ['CMD', 'true'] } });
  expect(tell(deploying('s', [web, app]))).toBe('');
  await run(12);
  expect(requests).toBe(0);
  await run(25);
  expect(requests).toBeGreaterThan(0);
});
