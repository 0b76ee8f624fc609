/** The routes of Caddy for the proxy option `compress`. Clients decode the same bytes, and their conditions mean the same. */

const TEXT_TYPES = [
  'text/html',
  'text/css',
  'text/javascript',
  'application/javascript',
  'application/json',
  'image/svg+xml',
].flatMap((type) => [type, `${type};*`]);

/** Caddy appends `-gzip` to the ETag of a compressed answer, but removes it only from a single strong `If-None-Match`. */
const WITHOUT_SUFFIX = [{ search: '-gzip"', replace: '"' }];
const TASK_ETAGS = {
  handler: 'headers',
  request: { replace: { 'If-Match': WITHOUT_SUFFIX, 'If-None-Match': WITHOUT_SUFFIX } },
};

/** Caddy holds back the headers until the body begins, whatever its type, and these clients wait for the headers. */
const STREAMS = [
  { header: { Accept: ['*text/event-stream*'] } },
  { header: { 'Content-Type': ['application/grpc*'] } },
];

/** A partial answer must stay plain, since its offsets count plain bytes. */
const WHOLE_TEXT = { status_code: [200], headers: { 'Content-Type': TEXT_TYPES } };
const ENCODE = { handler: 'encode', encodings: { gzip: {} }, match: WHOLE_TEXT };

export const COMPRESSION_ROUTES = [{ handle: [TASK_ETAGS] }, { match: [{ not: STREAMS }], handle: [ENCODE] }];
