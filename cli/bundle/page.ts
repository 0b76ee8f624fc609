/** Builds the console's page for browsers: scripts that load on demand, and one style sheet. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin } from 'rolldown';

const PAGE = join(import.meta.dirname, '../console/page');
const MAIN = join(PAGE, 'main.tsx');

/** Returns the text of each file by its path in a URL, and the paths of all modules. Throws if a source has a fault. */
export async function buildPage(): Promise<{ files: Record<string, string>; modules: string[] }> {
  const { output } = await build({
    input: { main: MAIN, open: join(PAGE, 'connection/open.ts') },
    platform: 'browser',
    tsconfig: false,
    logLevel: 'silent',
    transform: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    plugins: [styleSheet],
    write: false,
    output: { format: 'esm', minify: true, comments: false },
  });
  const texts = output.map((file) => [`/${file.fileName}`, file.type === 'chunk' ? file.code : file.source]);
  return {
    files: Object.fromEntries(texts),
    modules: output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : [])),
  };
}

/** Joins all imported CSS into `page.css`. Styles of code that loads on demand come last, so they override the shared ones. */
const styleSheet: Plugin = {
  name: 'style-sheet',
  load: { filter: { id: /\.css$/ }, handler: () => ({ code: '', moduleType: 'js' }) },
  generateBundle() {
    const seen = new Set<string>();
    const entries = new Set([MAIN]);
    const visit = (id: string): void => {
      if (seen.has(id)) return;
      seen.add(id);
      const { importedIds = [], dynamicallyImportedIds = [] } = this.getModuleInfo(id) ?? {};
      importedIds.forEach(visit);
      for (const later of dynamicallyImportedIds) entries.add(later);
    };
    for (const entry of entries) visit(entry);
    const sheets = [...seen].filter((id) => id.endsWith('.css')).map((id) => readFileSync(id, 'utf8'));
    const source = sheets.join('\n').replace(/\/\*.*?\*\/|^\s+/gms, '');
    this.emitFile({ type: 'asset', fileName: 'page.css', source });
  },
};
