/** The outline of a screen: its title, tabs and sections. */
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';

interface Link {
  label: string;
  href: string;
}

interface PageProps {
  title: string;
  /** the last of the crumbs, such as "Service" */
  kind?: string;
  crumbs?: Link[];
  status?: ComponentChildren;
  actions?: ComponentChildren;
  tabs?: (Link & { isCurrent: boolean })[];
  /** The page is as high as the window, and its content scrolls by itself. */
  fills?: boolean;
  children?: ComponentChildren;
}

export function Page({ title, kind, crumbs = [], status, actions, tabs, fills, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · shoal`;
  }, [title]);
  return (
    <div class={fills ? 'page fills' : 'page'}>
      <div class="page-head">
        <div>
          {(kind || crumbs.length > 0) && (
            <nav class="crumbs" aria-label="Breadcrumb">
              {crumbs.map(({ label, href }) => (
                <a key={href} href={href}>
                  {label}
                </a>
              ))}
              {kind && <span>{kind}</span>}
            </nav>
          )}
          <div class="page-title">
            <h1>{title}</h1>
            {status}
          </div>
        </div>
        {actions && <div class="row">{actions}</div>}
      </div>
      {tabs && (
        <nav class="tabs" aria-label="Tabs">
          {tabs.map(({ label, href, isCurrent }) => (
            <a key={href} href={href} aria-current={isCurrent ? 'page' : undefined}>
              {label}
            </a>
          ))}
        </nav>
      )}
      {children}
    </div>
  );
}

interface SectionProps {
  title: string;
  note?: ComponentChildren;
  actions?: ComponentChildren;
  /** The content stands on the page, without a card. */
  bare?: boolean;
  children?: ComponentChildren;
}

export const Section = ({ title, note, actions, bare, children }: SectionProps) => (
  <section class="section" aria-label={title}>
    <header>
      <h2>{title}</h2>
      {note && <span class="section-note">{note}</span>}
      {actions && <div class="row">{actions}</div>}
    </header>
    {bare ? children : <div class="card">{children}</div>}
  </section>
);
