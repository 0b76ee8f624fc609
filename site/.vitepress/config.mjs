/** Makes VitePress show the pages as GitHub does. `../build.mjs` has put them into `.build`. */
import { readFileSync } from 'node:fs';
import manifest from '../../package.json';
import { anchorOf } from '../../test/docs/markdown.ts';
import { keywordsOf, menuOf } from '../pages.mjs';

const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8');
const contents = read('../.build/contents.md');
const keywords = keywordsOf(contents);

/** Vue would evaluate `{{ }}`, and the theme would turn `:100:` into a picture. */
function keepText(markdown) {
  markdown.disable('emoji');
  for (const kind of ['text', 'code_inline']) {
    const render = markdown.renderer.rules[kind];
    markdown.renderer.rules[kind] = (...args) => render(...args).replaceAll('{', '&#123;');
  }
}

/** Gives each cell the title of its column, for `style.css`. */
function labelCells({ tokens }) {
  const titles = [];
  let column = 0;
  for (const [at, token] of tokens.entries()) {
    if (token.type === 'tr_open') column = 0;
    if (token.type === 'th_open')
      titles[column] = tokens[at + 1].children.map(({ content }) => content).join('');
    if (token.type === 'td_open' && titles[column]) token.attrSet('data-column', titles[column]);
    if (token.type === 'th_close' || token.type === 'td_close') column++;
  }
}

/** Puts guides before the reference. VitePress sends this function to the browser as text. */
const boostDocument = (id) => (id.includes('/reference/') ? 1 : 2);

/** The search lists sections. A page's keywords go to its first one, which has no titles above it. */
function extractField(section, field) {
  if (field !== 'keywords') return section[field];
  if (section.titles.length > 0) return undefined;
  return keywords.find(({ link }) => section.id.includes(link))?.words;
}

const miniSearch = {
  options: { fields: ['keywords', 'title', 'titles', 'text'], extractField },
  searchOptions: { boost: { keywords: 8, title: 4, text: 2, titles: 1 }, boostDocument },
};

export default {
  title: `${manifest.name} ${manifest.version}`,
  description: manifest.description,
  srcDir: '.build',
  outDir: 'dist',
  head: [
    ['link', { rel: 'icon', href: 'data:,' }],
    ['style', {}, read('../style.css')],
  ],
  markdown: {
    html: false,
    linkify: false,
    attrs: { disable: true },
    anchor: { slugify: anchorOf },
    config(markdown) {
      keepText(markdown);
      markdown.core.ruler.push('label-cells', labelCells);
    },
  },
  themeConfig: {
    sidebar: menuOf(contents),
    outline: [2, 3],
    search: { provider: 'local', options: { miniSearch } },
  },
};
