/**
 * Builds the console's page for browsers: one script and one style sheet, which the server puts into the
 * document.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin } from 'rolldown';

const PAGE = join(import.meta.dirname, '../../console/page');
const MAIN = join(PAGE, 'main.tsx');

export interface PageCode {
  script: string;
  styles: string;
}

/**
 * HTML's parser would end an inline element at these, or change them so that the script's hash no longer
 * fits.
 */
const UNSAFE_INLINE = /<\/script|<\/style|<!--|[\r\0]/i;

/** Returns the code, and the paths of all modules. Throws if a source has a fault. */
export async function buildPage(): Promise<{ code: PageCode; modules: string[] }> {
  const { output } = await build({
    input: MAIN,
    platform: 'browser',
    tsconfig: false,
    logLevel: 'silent',
    transform: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    plugins: [styleSheet],
    write: false,
    output: { format: 'esm', minify: true, comments: false, codeSplitting: false },
  });
  const [{ code: script, moduleIds }] = output;
  const styles = String(output.find((file) => file.type === 'asset')?.source);
  const unsafe = UNSAFE_INLINE.exec(script + styles);
  if (unsafe)
    throw new Error(`the console's code cannot be inlined: it contains ${JSON.stringify(unsafe[0])}`);
  return { code: { script, styles }, modules: moduleIds };
}

/**
 * Joins all imported CSS into `page.css`. Styles of code behind `import()` come last, so they override the
 * shared ones.
 */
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
