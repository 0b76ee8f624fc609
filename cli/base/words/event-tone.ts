/** Tells events that need attention from events that end a problem or a wait, for clients that mark them. */

const BAD =
  /\.(failed|suspect|stalled|agent-down|gone|killed|quarantined|out-of-memory|conflict|overwritten|refused)$|^rollout\.paused$/;
const GOOD = /\.(back|healthy|done|joined)$/;

export const toneOfEvent = (kind: string): 'bad' | 'good' | null =>
  BAD.test(kind) ? 'bad' : GOOD.test(kind) ? 'good' : null;
