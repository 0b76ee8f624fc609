/** `npm run docs`: writes the generated pages of docs/reference/, and a section each of two other pages. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT } from '../style/tree.ts';
import { FROM_COMPOSE, withCommands } from './pages/from-compose.ts';
import { PAGES, pathOf, render } from './pages/index.ts';
import { LIMITS, withSizes } from './pages/sizes.ts';

function write(path: string, text: string): void {
  const file = join(ROOT, path);
  if (existsSync(file) && readFileSync(file, 'utf8') === text) return;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  process.stdout.write(`wrote ${path}\n`);
}

for (const name of Object.keys(PAGES)) write(pathOf(name), await render(name));
write(FROM_COMPOSE, withCommands(readFileSync(join(ROOT, FROM_COMPOSE), 'utf8')));
write(LIMITS, withSizes(readFileSync(join(ROOT, LIMITS), 'utf8')));
