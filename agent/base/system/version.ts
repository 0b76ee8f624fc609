/** The agent's version and build, from the package. */
import { readFileSync } from 'node:fs';

const manifest: { version: string; build?: string } = JSON.parse(
  readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
);

export const VERSION = manifest.version;
/** The commit of the bundle (`cli/setup/bundle/build.ts`); undefined if the agent runs from its sources. */
export const BUILD_COMMIT = manifest.build;
