/** The generated pages of docs/reference/. To add one, write its file in this folder and a line here. */
import type { Blocks } from '../markdown.ts';
import { agent } from './agent.ts';
import { api } from './api.ts';
import { cli } from './cli.ts';
import { compose } from './compose.ts';
import { events } from './events.ts';
import { labels } from './labels.ts';
import { metrics } from './metrics.ts';

export const PAGES: Readonly<Record<string, () => Blocks | Promise<Blocks>>> = {
  agent,
  api,
  cli,
  compose,
  events,
  labels,
  metrics,
};

export const pathOf = (name: string): string => `docs/reference/${name}.md`;

export async function render(name: string): Promise<string> {
  const notice = `<!-- Do not edit: \`npm run docs\` writes this page, by test/docs/pages/${name}.ts. -->`;
  const blocks = [notice, ...(await PAGES[name]!())];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}
