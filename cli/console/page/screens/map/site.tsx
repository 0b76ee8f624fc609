/** The frame around the hosts of one site on the map. */
import type { ComponentChildren } from 'preact';
import { Button, count, navigate, links } from '../../parts/index.ts';
import type { Box } from './layout.ts';

export function Site({ name, boxes, children }: { name: string; boxes: Box[]; children: ComponentChildren }) {
  const title = name === '' ? 'Without a site' : `Site ${name}`;
  return (
    <section class="site" aria-label={title}>
      <header class="site-head">
        <strong>{title}</strong>
        <span class="site-count muted">{count(boxes.length, 'host')}</span>
        {name !== '' && boxes.some(({ isLost }) => !isLost) && (
          <Button
            kind="quiet"
            icon="fork"
            aria-label={`What if site ${name} is lost`}
            onClick={() => navigate(links.map({ whatif: `site:${name}` }))}
          >
            What if
          </Button>
        )}
      </header>
      <div class="boxes">{children}</div>
    </section>
  );
}
