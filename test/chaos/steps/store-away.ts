// The store of the backups refuses connections.
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'mesh',
  play: ({ store }) => store.close(),
  end: ({ store }) => store.reopen(),
} satisfies Step;
