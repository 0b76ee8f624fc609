// Docker's buildx plugin, with which `docker build` uses BuildKit.
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { condaProgram } from './conda.ts';

export const BUILDX = condaProgram('docker-buildx', '0.34.1');

/** Makes a folder for DOCKER_CONFIG that has the plugin. Call `BUILDX.fetch` first. */
export function configWithBuildx(folder: string): string {
  mkdirSync(join(folder, 'cli-plugins'), { recursive: true });
  symlinkSync(BUILDX.path, join(folder, 'cli-plugins', 'docker-buildx'));
  return folder;
}
