/** A further name of a service, such as its `container_name`, leads to all of its tasks. */
import { expect, test } from 'vitest';
import { applyDelta } from '../../../protocol/network/dns/zone.ts';
import { brief, DOMAIN, HERE, mesh, SHOP, services } from './mesh.ts';

const zone = mesh();
const web = { ...services[0]!, aliases: ['site', 'my.site'] };
applyDelta(zone, { serial: 8, services: [['01', web]] });

test.each([
  ['site', SHOP],
  ['my.site', SHOP],
  [`site.shop.${DOMAIN}`, HERE],
  [`tasks.site.${DOMAIN}`, HERE],
])('%s, asked from %s, has the same addresses as the service', (name, client) => {
  expect(brief(zone, name, 'A', { client })).toBe('NOERROR 10.0.0.2 172.17.0.2');
});

test("a clone's short names count only for its own tasks", () => {
  const own = mesh();
  const clone = { ...web, id: '99', stack: 'try', fullName: 'try_web', tasks: [], isClone: true as const };
  applyDelta(own, {
    serial: 8,
    services: [
      ['01', web],
      ['99', clone],
    ],
  });
  expect(brief(own, `site.${DOMAIN}`, 'A', { client: HERE })).toBe('NOERROR 10.0.0.2 172.17.0.2');
  applyDelta(own, { serial: 9, services: [['01', services[0]!]] });
  expect(brief(own, 'my.site', 'A', { client: SHOP })).toBe(brief(mesh(), 'my.site', 'A', { client: SHOP }));
});

test.each([
  [{}, true],
  [{ isDuplicate: true as const }, false],
])('a younger service with %j answers for an alias whose older one has no task: %s', (more, answers) => {
  const own = mesh();
  const younger = { ...web, id: '99', name: 'other', fullName: 'shop_other', ...more };
  applyDelta(own, {
    serial: 8,
    services: [
      ['01', { ...web, tasks: [] }],
      ['99', younger],
    ],
  });
  expect(brief(own, `site.shop.${DOMAIN}`, 'A', { client: HERE }).includes('172.17.0.2')).toBe(answers);
});
