/** Words for tasks that are stopping or were killed, which events, lists and notes share. */
import type { Millis } from '../time.ts';

const graceText = (graceMs: Millis): string => `its \`stop_grace_period\` of ${graceMs / 1000} s`;

export const killedMessage = (graceMs: Millis): string => `it did not exit within ${graceText(graceMs)}`;

export const pendingKillWarning = (graceMs: Millis): string =>
  `will be killed unless it exits within ${graceText(graceMs)}`;
