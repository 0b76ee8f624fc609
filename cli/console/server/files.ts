/** The files of the page. They contain nothing of the mesh, so they need no token. */
import { existsSync, readFileSync } from 'node:fs';
import { extname } from 'node:path';

/** The path of the printed link, whose fragment is the token. */
export const OPEN_PATH = '/open';

const BUILT = new URL('../page.json', import.meta.url);

const TYPES: Readonly<Record<string, string>> = { '.js': 'text/javascript', '.css': 'text/css' };

export const typeOf = (path: string): string => `${TYPES[extname(path)] ?? 'text/html'}; charset=utf-8`;

const ICON = encodeURIComponent(
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16" fill="#2b7fd4"><circle cx="4" cy="4" r="3"/><circle cx="4" cy="12" r="3"/><circle cx="12" cy="8" r="3"/></svg>',
);

const html = (head: string): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>shoal</title>
<link rel="icon" href="data:image/svg+xml,${ICON}">
${head}
</head>
<body><div id="app"></div><noscript>The console needs JavaScript.</noscript></body>
</html>
`;

/** Returns the text of each file by its path. A bundle has them ready; the sources build them now. */
export async function pageFiles(): Promise<Map<string, string>> {
  const built: Record<string, string> = existsSync(BUILT)
    ? JSON.parse(readFileSync(BUILT, 'utf8'))
    : (await (await import('../../bundle/page.ts')).buildPage()).files;
  return new Map([
    ...Object.entries(built),
    ['/', html('<link rel="stylesheet" href="/page.css">\n<script type="module" src="/main.js"></script>')],
    [OPEN_PATH, html('<script type="module" src="/open.js"></script>')],
  ]);
}
