/** The order of the versions of shoal, Docker and glibc. */
import { expect, it } from 'vitest';
import { isOlderVersion } from '../../protocol/base/formats/releases.ts';

it.each([
  ['', '0.8.9', '0.9.0-rc.1', '0.9.0-rc.2', '0.9.0-rc.10', '0.9.0', '0.9.1', '0.10.0', '1.0.0'],
  ['dev', '18.09.1-ce', '19.03.8', '20.10', '20.10.24+dfsg1', '24.0.7-0ubuntu2'],
  ['', '2.9', '2.28', '2.36'],
])('each version is older than all that follow: %j %j %j', (...versions) => {
  for (const [at, version] of versions.entries())
    expect(versions.filter((than) => isOlderVersion(version, than))).toEqual(versions.slice(at + 1));
});

it('a release candidate belongs to its series', () => {
  expect(isOlderVersion('0.9.0-rc.1', '0.9')).toBe(false);
  expect(isOlderVersion('0.9.0-rc.1', '0.10')).toBe(true);
  expect(isOlderVersion('0.9.0+5fd8ed', '0.9.0')).toBe(false);
  expect(isOlderVersion('20.10.0-ce', '20.10')).toBe(false);
});
