/** The search field, which jumps to any name. `/` and Ctrl-K put the focus there. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { MeshState } from '../../../../protocol/base/contract/state.ts';
import { mesh } from '../connection/index.ts';
import { Icon } from '../parts/index.ts';
import { links, navigate } from './links.ts';

/** True for the search shortcuts. `/` does not count in a field, and Ctrl-K does not count in a terminal. */
function isShortcut({ key, ctrlKey, metaKey, target }: KeyboardEvent): boolean {
  const isIn = (selector: string) => target instanceof Element && target.closest(selector) !== null;
  return ctrlKey || metaKey
    ? key === 'k' && !isIn('.xterm')
    : key === '/' && !isIn('input, textarea, select');
}

export function Search() {
  const field = useRef<HTMLInputElement>(null);
  // Null: the list is closed.
  const [typed, setTyped] = useState<string | null>(null);
  const [chosen, setChosen] = useState(0);
  useEffect(() => {
    const listen = (event: KeyboardEvent) => {
      if (!isShortcut(event)) return;
      event.preventDefault();
      field.current?.focus();
    };
    addEventListener('keydown', listen);
    return () => removeEventListener('keydown', listen);
  }, []);
  const matches = typed !== null && mesh.value ? matchesOf(mesh.value, typed) : [];
  const at = Math.min(chosen, matches.length - 1);
  const type = (text: string | null) => {
    setTyped(text);
    setChosen(0);
  };
  const leave = (match?: Match) => {
    document.querySelector('main')?.focus({ preventScroll: true });
    if (match) navigate(match.href);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: matches.length - 1 }[event.key];
    if (step !== undefined) setChosen((at + step) % matches.length || 0);
    else if (event.key === 'Enter' && matches[at]) leave(matches[at]);
    else if (event.key === 'Escape') leave();
    else return;
    event.preventDefault();
  };
  return (
    <search class="search">
      <Icon name="search" />
      <input
        ref={field}
        role="combobox"
        aria-label="Search names"
        aria-expanded={matches.length > 0}
        aria-controls="matches"
        aria-activedescendant={at < 0 ? undefined : `match-${at}`}
        placeholder="Search"
        autocomplete="off"
        spellcheck={false}
        value={typed ?? ''}
        onFocus={() => type('')}
        onBlur={() => type(null)}
        onInput={(event) => type(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      <kbd>/</kbd>
      <div class="matches" hidden={typed === null || (typed === '' && at < 0)}>
        <Matches matches={matches} at={at} choose={leave} />
      </div>
    </search>
  );
}

const Matches = ({
  matches,
  at,
  choose,
}: {
  matches: Match[];
  at: number;
  choose: (match: Match) => void;
}) => (
  <>
    <div id="matches" role="listbox" aria-label="Matches" hidden={at < 0}>
      {matches.map((match, index) => (
        <div
          key={`${match.kind} ${match.name}`}
          id={`match-${index}`}
          role="option"
          tabIndex={-1}
          aria-selected={index === at}
          onMouseDown={() => choose(match)}
        >
          <span>{match.name}</span>
          <span class="muted">{match.kind}</span>
        </div>
      ))}
    </div>
    {at < 0 && (
      <p role="status">No host, stack, service, task, volume, domain, secret or config matches this name.</p>
    )}
  </>
);

interface Match {
  kind: string;
  name: string;
  href: string;
}

const MAX_MATCHES = 10;

const named = (kind: string, names: (string | null)[], href: (name: string) => string): Match[] =>
  [...new Set(names)].flatMap((name) => (name === null ? [] : { kind, name, href: href(name) }));

const namesOf = (list: { name: string }[]): string[] => list.map(({ name }) => name);

const everything = ({ hosts, services, tasks, volumes, domains, files }: MeshState): Match[] => [
  ...named(
    'stack',
    services.map(({ stack }) => stack),
    links.stack,
  ),
  ...named('service', namesOf(services), links.service),
  ...named('host', namesOf(hosts), links.host),
  ...named('volume', namesOf(volumes), (name) => links.volumes({ name })),
  ...named('domain', namesOf(domains), (name) => links.domains({ name })),
  ...files.map(({ kind, name }) => ({ kind, name, href: links.secrets({ name }) })),
  ...[...new Map(tasks.map(({ name, service }) => [name, service]))].map(([name, service]) => ({
    kind: 'task',
    name,
    href: links.service(service),
  })),
];

/**
 * Finds the names in the mesh that match the typed text. Every word must occur in the name or the kind. An
 * exact match comes first, then names that begin with the text.
 */
function matchesOf(mesh: MeshState, typed: string): Match[] {
  const text = typed.trim().toLowerCase();
  const words = text.split(/\s+/);
  const rank = ({ name }: Match): number => {
    const lower = name.toLowerCase();
    return lower === text ? 0 : lower.startsWith(text) ? 1 : 2;
  };
  return everything(mesh)
    .filter(({ kind, name }) => words.every((word) => name.toLowerCase().includes(word) || kind === word))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, MAX_MATCHES);
}
