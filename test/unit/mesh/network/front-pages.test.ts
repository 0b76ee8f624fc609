/** The mesh requests the front page of each domain until it works (rule E24). */

import { describe, expect, it } from 'vitest';
import { WATCH_REQUESTS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { domainVisitFault } from '../../../../protocol/network/domains/visits.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { pagesWithPorts } from '../../../../protocol/views/queries/front-pages.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { deploying, spec, usersMesh } from '../users.ts';

it('finds that an application rejects its domain after ten minutes without an answer', () => {
  const { mesh, tell, state } = usersMesh(1);
  function faultAfter(fault: string | null | undefined, minutes: number) {
    mesh.world.outside.acts['front-page'] = () => ({ ok: true, result: [{ name: 'a.test', fault }] });
    runFor(mesh, minutes * 60_000);
    return domainVisitFault(state(), 'a.test');
  }
  tell(deploying('www', [spec('www_web', {}, { Labels: { 'shoal.host': 'a.test' } })]));
  expect(faultAfter(undefined, 10)).toBeNull();
  expect(faultAfter('status 400', 6)).toBe('status 400');
  expect(faultAfter(null, 1)).toBeNull();
});

it.each([
  [80, {}, ['http://localhost/']],
  [5432, {}, []],
  [80, { 'shoal.host': 'a.test' }, ['https://a.test/']],
  [80, { [WATCH_REQUESTS_LABEL]: 'false' }, []],
])('a service that publishes port %i, with the labels %j, has the pages %j', (TargetPort, Labels, urls) => {
  const { mesh, tell, state } = usersMesh(1);
  const EndpointSpec = { Ports: [{ TargetPort, PublishedPort: 8088 }] };
  expect(tell(deploying('www', [spec('www_web', {}, { Labels, EndpointSpec })]))).toBe('');
  runFor(mesh, 20_000);
  expect(pagesWithPorts(state(), 'stack:www')).toMatchObject(urls.map((url) => ({ url })));
});

describe('a front page behind a published proxy', () => {
  const EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: 8088 }] };

  function settled() {
    const { mesh, tell, state } = usersMesh(2);
    const page = { requests: 0, statuses: [200] as (number | null)[] };
    mesh.world.outside.acts['server-errors'] = () => {
      page.requests += 1;
      return { ok: true, result: [page.statuses.length > 1 ? page.statuses.shift() : page.statuses[0]] };
    };
    function release(web: object, Labels = {}): void {
      const services = [spec('www_nginx', {}, { EndpointSpec, Labels }), spec('www_web', web)];
      expect(tell(deploying('www', services))).toBe('');
    }
    function problemsAfter(seconds: number) {
      runFor(mesh, seconds * 1_000);
      return listProblems(state(2));
    }
    release({});
    expect(problemsAfter(400)).toEqual([]);
    return { page, release, problemsAfter: problemsAfter, tell };
  }

  it('is a problem while it answers 500 after a release of its backend', () => {
    const { page, release, problemsAfter } = settled();
    page.statuses = [200, 502, 500];
    release({ Image: 'web:2' });
    expect(problemsAfter(3_600)).toMatchObject([
      {
        kind: 'server-error',
        subject: { name: 'www_nginx' },
        done: expect.stringContaining('rollback www_web'),
      },
    ]);
    page.statuses = [502, null];
    expect(problemsAfter(100)).toHaveLength(1);
    page.statuses = [200];
    expect(problemsAfter(40)).toEqual([]);
  });

  it.each([[[503]], [[404]], [[500, 200]], [[502, 502, 502, 502, 200]]])(
    'is no problem with the statuses %j',
    (statuses) => {
      const { page, release, problemsAfter } = settled();
      page.statuses = statuses;
      release({ Image: 'web:2' });
      for (let second = 0; second < 30; second++) expect(problemsAfter(1)).toEqual([]);
    },
  );

  it('is a problem if the proxy goes on answering 502', () => {
    const { page, release, problemsAfter } = settled();
    page.statuses = [502];
    release({ Image: 'web:2' });
    expect(problemsAfter(60)).toMatchObject([{ cause: expect.stringContaining('status 502') }]);
  });

  it('is a problem soon after a maintenance page has hidden its failure', () => {
    const { page, release, problemsAfter } = settled();
    page.statuses = [503];
    release({ Image: 'web:2' });
    expect(problemsAfter(35)).toEqual([]);
    page.statuses = [500];
    expect(problemsAfter(10)).toHaveLength(1);
  });

  it('is no problem once the file says that the status is intended', () => {
    const { page, release, problemsAfter } = settled();
    page.statuses = [500];
    release({ Image: 'web:2' });
    expect(problemsAfter(30)).toHaveLength(1);
    release({ Image: 'web:2' }, { [WATCH_REQUESTS_LABEL]: 'false' });
    expect(problemsAfter(1)).toEqual([]);
  });

  it('is no second problem while a backend is down', () => {
    const { page, tell, problemsAfter } = settled();
    page.statuses = [500];
    const TaskTemplate = {
      ContainerSpec: { Image: 'web:1' },
      Placement: { Constraints: ['node.labels.db==1'] },
    };
    expect(tell(deploying('www', [{ Name: 'www_db', TaskTemplate }]))).toBe('');
    expect(problemsAfter(120)).toMatchObject([{ subject: { name: 'www_db' } }]);
  });

  it('names a stopped backend', () => {
    const { page, tell, problemsAfter } = settled();
    page.statuses = [500];
    expect(tell({ command: 'stop', names: ['www_web'] })).toBe('');
    expect(problemsAfter(60)).toMatchObject([{ done: expect.stringContaining('shoal start www_web') }]);
  });

  it('gets a request every five minutes while nothing changes', () => {
    const { page, problemsAfter } = settled();
    page.requests = 0;
    problemsAfter(600);
    expect(page.requests).toBe(2);
    page.statuses = [500];
    expect(problemsAfter(310)).toHaveLength(1);
  });
});
