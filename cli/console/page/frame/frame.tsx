/** The frame around every screen: navigation, search, the number of problems, and the age of the view. */
import { RecoveryDialog } from '../parts/recovery.tsx';
import './frame.css';
import { useEffect, useErrorBoundary, useMemo, useRef } from 'preact/hooks';
import { count, Empty, Failed, OnDemand, Page, State } from '../parts/index.ts';
import { problemGroups, toneOf } from '../parts/problem.tsx';
import { LinkNotice, ViewAge } from './link.tsx';
import { address, links } from './links.ts';
import { SCREENS, type ScreenRow } from './screens.ts';
import { Search } from './search.tsx';
import { hasView, isLive } from './view.ts';

const ROWS: ScreenRow[] = Object.values(SCREENS);
const NAVIGATION = ROWS.filter((row) => row === ROWS.find(({ menu }) => menu === row.menu));

const Logo = () => (
  <svg viewBox="0 0 26 22" aria-hidden="true">
    {['10 0', '0 7', '10 14'].map((at) => (
      <path
        key={at}
        transform={`translate(${at})`}
        d="M0 .8L3.6 3C7 -.9 12 -.9 15.5 4C12 8.9 7 8.9 3.6 5L0 7.2z"
      />
    ))}
  </svg>
);

function ProblemCount() {
  const worst = problemGroups.value.find(({ severity }) => severity === 'critical') ?? problemGroups.value[0];
  if (!worst) return null;
  const tone = toneOf(worst);
  return (
    <a class={`problem-count tone-${tone}`} href={links.alerts()} title={worst.cause.text}>
      <State tone={tone}>{count(problemGroups.value.length, 'problem')}</State>
    </a>
  );
}

export function Frame() {
  const { screen, name } = address.value;
  const row = ROWS.find(({ path }) => path === screen);
  const main = useRef<HTMLElement>(null);
  const isFirst = useRef(true);
  useEffect(() => {
    // A new screen begins at its top, also for the keyboard and for screen readers.
    if (!isFirst.current) main.current?.focus({ preventScroll: true });
    isFirst.current = false;
    scrollTo(0, 0);
  }, [screen, name]);
  return (
    <div class={isLive.value ? 'frame' : 'frame is-stale'}>
      <header class="top">
        <div class="top-row">
          <button type="button" class="skip button" onClick={() => main.current?.focus()}>
            Skip to the content
          </button>
          <a class="brand" href={links.map()}>
            <Logo />
            shoal
          </a>
          <nav aria-label="Screens">
            {NAVIGATION.map(({ menu, path }) => (
              <a key={menu} href={`#/${path}`} aria-current={menu === row?.menu ? 'page' : undefined}>
                {menu}
              </a>
            ))}
          </nav>
          <Search />
          <ProblemCount />
          <ViewAge />
        </div>
      </header>
      <main ref={main} tabIndex={-1}>
        <LinkNotice />
        {hasView.value && <Screen key={`${screen}/${name}`} row={row} />}
      </main>
      <RecoveryDialog />
    </div>
  );
}

/** Screens are shown only once the first snapshot is there. */
function Screen({ row }: { row: ScreenRow | undefined }) {
  const [crash] = useErrorBoundary((error) => console.error(error));
  const load = useMemo(() => row && (async () => (await row.load()).Screen), [row]);
  if (!load)
    return (
      <Page title="Not found">
        <Empty title="The console has no such page">
          <a class="button" href={links.map()}>
            Go to the map
          </a>
        </Empty>
      </Page>
    );
  if (crash) return <Failed error={crash} retry={() => location.reload()} />;
  const { name, tab, query } = address.value;
  return <OnDemand load={load} props={{ name, tab, query }} />;
}
