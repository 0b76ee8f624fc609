/** Compares the rights of callers (rule A5). */
import type { Right } from '../contract/rights.ts';

export const allows = (held: Right, needed: Right): boolean => held === 'admin' || needed === 'read';
