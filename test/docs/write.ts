/** `npm run docs`: writes the generated pages of docs/reference/. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT } from '../style/tree.ts';
import { PAGES, pathOf, render } from './pages/index.ts';

for (const name of Object.keys(PAGES)) {
  const file = join(ROOT, pathOf(name));
  const text = await render(name);
  if (existsSync(file) && readFileSync(file, 'utf8') === text) continue;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  process.stdout.write(`wrote ${pathOf(name)}\n`);
}
