/**
 * The page as one document, with its script and styles inline. A browser may drop any request, as Chromium
 * does when the machine's addresses change, so the page needs nothing more than its WebSocket, which
 * reconnects. The document contains nothing of the mesh, so it needs no token.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import type { PageCode } from '../../setup/bundle/page.ts';

export interface PageDocument {
  html: string;
  gzipped: Buffer;
  /** the hash by which the content policy allows the script */
  scriptHash: string;
}

const BUILT = new URL('../page.json', import.meta.url);

const ICON = encodeURIComponent(
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16" fill="#2b7fd4"><circle cx="4" cy="4" r="3"/><circle cx="4" cy="12" r="3"/><circle cx="12" cy="8" r="3"/></svg>',
);

/** The script replaces the text in `app`. That text stays if the download breaks off. */
const htmlOf = ({ script, styles }: PageCode): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>shoal</title>
<link rel="icon" href="data:image/svg+xml,${ICON}">
<style>${styles}</style>
</head>
<body>
<div id="app"><p class="empty muted">Loading the console. If nothing happens, reload the page.</p></div>
<noscript>The console needs JavaScript.</noscript>
<script type="module">${script}</script>
</body>
</html>
`;

/** A bundle has the code ready; the sources build it now. */
async function pageCode(): Promise<PageCode> {
  if (existsSync(BUILT)) return JSON.parse(readFileSync(BUILT, 'utf8'));
  const { buildPage } = await import('../../setup/bundle/page.ts');
  return (await buildPage()).code;
}

export async function pageDocument(): Promise<PageDocument> {
  const code = await pageCode();
  const html = htmlOf(code);
  const digest = createHash('sha256').update(code.script).digest('base64');
  return { html, gzipped: gzipSync(html), scriptHash: `sha256-${digest}` };
}
