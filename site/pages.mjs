/** Turns the pages of `docs/` into those of the site, and lists them for the menu and for `llms.txt`. */
import { posix } from 'node:path';

const BLOCK = /^ *(?<fence>`{3,})[^\n`]*\n[\s\S]*?^ *\k<fence> *$/;
const SPAN = /(?<ticks>`+)(?:[^\n]|\n(?!\n))+?\k<ticks>/;
const COMMENT = /(?<comment><!--[\s\S]*?-->)/;
const LINK = /\[(?<text>(?:`[^`\n]*`|[^[\]`])*)\]\((?<target>[^\s)]+)\)/g;
/** Code is matched too, so that nothing within it counts as a link or a comment. */
const PART = new RegExp([BLOCK, SPAN, COMMENT, LINK].map(({ source }) => source).join('|'), 'gm');

export const sitePath = (path) => path.replace(/\bREADME\.md/, 'contents.md');

function linkOf(page, { text, target }, { repository, ref }) {
  if (/^(#|\w+:)/.test(target)) return `[${text}](${target})`;
  const path = posix.join('docs', posix.dirname(page), target);
  if (path.startsWith('docs/')) return `[${text}](${sitePath(target)})`;
  return repository ? `[${text}](${repository}/blob/${ref}/${path})` : text;
}

function withAddresses(block, { repository }) {
  if (!repository) return block;
  const name = new URL(repository).pathname.slice(1);
  return block.replaceAll('<RELEASES>', `${repository}/releases`).replaceAll('<REPOSITORY>', name);
}

export function forSite(page, markdown, options) {
  return markdown.replace(PART, (part, ...rest) => {
    const groups = rest.at(-1);
    if (groups.fence) return withAddresses(part, options);
    if (groups.target) return linkOf(page, groups, options);
    return groups.comment ? '' : part;
  });
}

/** Makes the front page from `front.md`, whose links are relative to `site/`. */
export function frontPage(markdown, options) {
  const settings = '---\npageClass: front\naside: false\nsearch: false\n---\n';
  return settings + forSite('index.md', markdown.replaceAll('](../docs/', '](./'), options);
}

/** Reads each page's search words from its line in `docs/README.md`: the title, and what follows the colon. */
export function keywordsOf(contents) {
  const lines = contents.matchAll(/^\* \[([^\]]+)\]\(([\w/-]+)\.md\)(?:: (.+))?$/gm);
  return [...lines].map(([, title, page, words = '']) => ({
    link: `/${page}.html`,
    words: `${title} ${words.replaceAll('`', '')}`,
  }));
}

/** Groups the pages as `docs/README.md` lists them. Those of its introduction join the first group. */
export function menuOf(index) {
  const pagesIn = (text) =>
    [...text.matchAll(LINK)]
      .filter(({ groups }) => /^[\w/-]+\.md$/.test(groups.target))
      .map(({ groups }) => ({
        text: groups.text.replaceAll('`', '').replace(/^./, (letter) => letter.toUpperCase()),
        link: `/${groups.target}`,
      }));
  const [introduction, ...sections] = index.split(/^## /m);
  const menu = sections.map((section) => ({ text: section.split('\n')[0], items: pagesIn(section) }));
  menu[0].items.unshift(...pagesIn(introduction));
  return menu.filter(({ items }) => items.length > 0);
}

function firstSentence(markdown) {
  const [paragraph] = markdown.replace(/^#.*$/gm, '').trim().split('\n\n');
  const plain = paragraph.replace(LINK, '$<text>').replaceAll('\n', ' ');
  return plain.split(/(?<=[.?]) /)[0].replace(/:$/, '.');
}

export function llmsText({ name, version, description }, pages, url = '') {
  const line = ({ text, link }) => `- [${text}](${url}${link}): ${firstSentence(pages.get(link.slice(1)))}`;
  const sections = menuOf(pages.get('contents.md')).map(
    ({ text, items }) => `## ${text}\n\n${items.map(line).join('\n')}`,
  );
  const start = `This is the manual of version ${version}. Before you run commands, read [Scripts and coding agents](${url}/reference/json.md#scripts-and-coding-agents).`;
  return `${[`# ${name}`, `> ${description}.`, start, ...sections].join('\n\n')}\n`;
}
