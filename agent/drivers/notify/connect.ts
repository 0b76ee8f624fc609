/** The options with which senders open a connection. */
import type { LookupFunction } from 'node:net';
import { resolveHostname } from '../../base/system/resolve-hostname.ts';

const LOOKUP_MS = 8_000;

const lookup: LookupFunction = (host, _options, done) => {
  resolveHostname(host, LOOKUP_MS).then(
    (addresses) => done(null, addresses),
    () => done(Object.assign(new Error('no address'), { code: 'ENOTFOUND' }), []),
  );
};

/** With `autoSelectFamily`, Node takes a list from `lookup` and tries each address. */
export const ALERT_DIAL_OPTIONS = { lookup, autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 2_000 };
