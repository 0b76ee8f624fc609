/** `links` give services more names in DNS, and `scale` says how many tasks a service has. */
import { describe, expect, it } from 'vitest';
import { load, mistakes, withKeys } from './load-text.ts';

const withDb = (...keys: string[]) => `${withKeys(...keys)}  db: {image: b}\n`;

describe('links', () => {
  it('give the other service the name that they ask for', () => {
    const [web, db] = load(withDb('links: [db, "db:mysql"]')).services;
    expect(web?.Networks).toBeUndefined();
    expect(db?.Networks).toEqual([{ Target: 'st_default', Aliases: ['mysql'] }]);
  });

  it.each([
    ['links: [dbb]', "a.yaml:4:13: services.web.links: there is no service 'dbb' in the file"],
    [
      'links: ["db:web"]',
      'a.yaml:4:13: services.web.links: web is already the name of a service; use another alias for db',
    ],
    [
      'links: ["a:b:c"]',
      "a.yaml:4:13: services.web.links[0]: expected SERVICE or SERVICE:NAME, found 'a:b:c'",
    ],
  ])('%s is a mistake', (key, line) => {
    expect(mistakes(withDb(key))).toEqual([line]);
  });
});

describe('scale', () => {
  it('is the number of replicas', () => {
    expect(load(withKeys('scale: 3')).services[0]?.Mode).toEqual({ Replicated: { Replicas: 3 } });
  });

  it('must not contradict deploy.replicas', () => {
    expect(load(withKeys('scale: 3', 'deploy: {replicas: 3}')).services).toHaveLength(1);
    expect(mistakes(withKeys('scale: 3', 'deploy: {replicas: 2}'))).toEqual([
      'a.yaml:2:3: services.web.scale: conflicts with the value under deploy; keep only one',
    ]);
  });
});
