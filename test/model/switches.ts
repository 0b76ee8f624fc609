/** Switches of auction.pml that several searches share. */
export const HELD = ['HELD', 'SUSPICIONS=1', 'CRASHES=0'];
export const ODD = [...HELD, 'DEATHS=1', 'ODD', 'PORT'];
export const CRASH = ['HELD', 'SUSPICIONS=1', 'CRASHES=1'];
export const PAIR = ['PAIR', 'HELD', 'SINGLY', 'SUSPICIONS=1', 'CRASHES=1'];
export const STUCK = ['STUCK', 'SUSPICIONS=0', 'CRASHES=0'];
