/** Commands show whole seconds, and a time that somebody has copied from them must choose the same backup. */

export const toIsoSecond = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`;

export const floorToSecond = (ms: number): number => Math.floor(ms / 1000) * 1000;
