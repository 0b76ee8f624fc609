/** The options with which senders open a connection. */
import type { LookupFunction } from 'node:net';
import { addressesOf } from '../../base/system/addresses-of.ts';

const LOOKUP_MS = 8_000;

const lookup: LookupFunction = (host, _options, done) => {
  addressesOf(host, LOOKUP_MS).then(
    (addresses) => done(null, addresses),
    () => done(Object.assign(new Error('no address'), { code: 'ENOTFOUND' }), []),
  );
};

/** With `autoSelectFamily`, Node takes a list from `lookup` and tries each address. */
export const CONNECTING = { lookup, autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 2_000 };
