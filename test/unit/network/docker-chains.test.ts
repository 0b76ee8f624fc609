import { expect, it } from 'vitest';
import { dockerdConfigPath } from '../../../agent/drivers/network/docker-chains.ts';

it.each([
  [['dockerd', '--config-file', '/srv/docker.json', '-D'], '/srv/docker.json'],
  [['dockerd', '--config-file=/srv/docker.json'], '/srv/docker.json'],
  [['dockerd', '-H', 'fd://'], '/etc/docker/daemon.json'],
])("%j reads an engine's settings from %s", (words, file) => {
  expect(dockerdConfigPath(words)).toBe(file);
});
