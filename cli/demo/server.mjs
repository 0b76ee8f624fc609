/**
 * The sample service: answers with the name of its task and host. `node server.mjs count` also counts its
 * visits in a volume, and `node server.mjs check` is the health check. The script needs only Node, so that
 * the image needs nothing else.
 */
import { appendFileSync, statSync } from 'node:fs';
import { createServer, get } from 'node:http';
import { join } from 'node:path';

const port = Number(process.env.PORT ?? 8080);
const { SHOAL_TASK: task = 'a task', SHOAL_HOST: host = 'a host' } = process.env;

/** The process engine mounts nothing at /visits: a variable names the folder of the volume. */
const counted = join(process.env.MOUNT_VISITS ?? '/visits', 'count');

/** The file has one byte for each visit. */
const visit = () => {
  appendFileSync(counted, '.');
  return `, visit ${statSync(counted).size}`;
};
const counts = process.argv[2] === 'count';

if (process.argv[2] === 'check') {
  get({ port, path: '/health' }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1)).on(
    'error',
    () => process.exit(1),
  );
} else {
  const server = createServer((request, response) => {
    response.setHeader('content-type', 'text/plain');
    // Close the connection, so that the next request looks up the name again and reaches another task.
    response.setHeader('connection', 'close');
    response.end(request.url === '/health' ? 'ok\n' : `${task} on ${host}${counts ? visit() : ''}\n`);
  });
  server.listen(port, () => process.stdout.write(`${task} on ${host} listens on port ${port}\n`));
  for (const signal of ['SIGTERM', 'SIGINT']) process.once(signal, () => process.exit());
}
