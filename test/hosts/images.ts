// Makes the images that tests run, once per machine. Importing one archive twice gives two ids, and hosts
// tell images apart by their id (rule N5).
import { createHash } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { must, run } from './run.ts';
import { BEDS_DIR } from './state.ts';

/**
 * A shell and the usual small commands. The container sleeps until it is stopped. `lookup NAME` and
 * `getent ahosts NAME` ask for names like programs with musl and with glibc. `datagrams PORT` answers each
 * datagram with its sender's address.
 */
export const BUSYBOX_IMAGE = 'shoal/busybox:test';
/**
 * Serves /www on $PORT (80) and ends at once on TERM. /cgi-bin/host answers the container's host name,
 * /cgi-bin/client the client's address.
 */
export const WEB_IMAGE = 'shoal/web:test';

// As process 1, the server itself would ignore TERM, and every stop would take its whole grace.
const SERVE = `#!/bin/sh
trap 'exit 0' TERM INT
httpd -f -p "\${PORT:-80}" -h /www &
wait
`;
const WAIT = `#!/bin/sh
trap 'exit 0' TERM INT
sleep 2147483647 &
wait
`;
const FILES: Readonly<Record<string, string>> = {
  '/serve': SERVE,
  '/wait': WAIT,
  '/www/index.html': 'shoal web\n',
  '/www/cgi-bin/host': '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n"\nhostname\n',
  '/www/cgi-bin/client': '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n"\necho "$REMOTE_ADDR"\n',
  '/etc/passwd': 'root:x:0:0:root:/:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n',
  '/etc/group': 'root:x:0:\nnobody:x:65534:\n',
};

/** Prints the addresses of a name, one a line. */
const LOOKUP = `
#include <netdb.h>
#include <stdio.h>
int main(int count, char **words) {
  struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
  int failure = count == 2 ? getaddrinfo(words[1], 0, &hints, &found) : EAI_NONAME;
  if (failure) return fprintf(stderr, "%s\\n", gai_strerror(failure)), 1;
  for (char text[64]; found; found = found->ai_next) {
    getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, 0, 0, NI_NUMERICHOST);
    puts(text);
  }
}`;

/** Answers each datagram to a port with the address that it came from. */
const DATAGRAMS = `
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
int main(int count, char **words) {
  struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(atoi(words[1]))}, from;
  int on = socket(AF_INET, SOCK_DGRAM, 0);
  if (bind(on, (void *)&at, sizeof at)) return 1;
  for (char text[1500];;) {
    socklen_t size = sizeof from;
    if (recvfrom(on, text, sizeof text, 0, (void *)&from, &size) < 0) return 1;
    char *told = inet_ntoa(from.sin_addr);
    sendto(on, told, strlen(told), 0, (void *)&from, size);
  }
}`;

/**
 * Returns the archive of both images for `docker load`. It is made with the engine of `dockerSocket` if it is
 * missing.
 */
export async function imageArchive(dockerSocket: string): Promise<string> {
  const busybox = await staticBusybox();
  const recipe = createHash('sha256')
    .update(readFileSync(busybox))
    .update(JSON.stringify([FILES, LOOKUP, DATAGRAMS]));
  const archive = join(BEDS_DIR, '.images', `${recipe.digest('hex').slice(0, 16)}.tar`);
  if (!existsSync(archive)) await makeArchive(archive, dockerSocket, busybox);
  return archive;
}

/** Loads the images of the archive into one engine. */
export async function loadImages(archive: string, dockerSocket: string): Promise<void> {
  await must(['docker', '--host', `unix://${dockerSocket}`, 'load', '--quiet', '--input', archive]);
}

async function makeArchive(archive: string, dockerSocket: string, busybox: string): Promise<void> {
  const cache = join(BEDS_DIR, '.images');
  mkdirSync(cache, { recursive: true });
  const work = mkdtempSync(join(cache, 'make-'));
  const docker = ['docker', '--host', `unix://${dockerSocket}`];
  try {
    await makeRoot(join(work, 'root'), busybox);
    await must(['tar', '-c', '-C', join(work, 'root'), '-f', join(work, 'root.tar'), '.']);
    const web = ['--change', 'CMD ["/serve"]', '--change', 'EXPOSE 80'];
    await must([...docker, 'import', '--change', 'CMD ["/wait"]', join(work, 'root.tar'), BUSYBOX_IMAGE]);
    await must([...docker, 'import', ...web, join(work, 'root.tar'), WEB_IMAGE]);
    await must([...docker, 'save', '--output', join(work, 'images.tar'), BUSYBOX_IMAGE, WEB_IMAGE]);
    publish(join(work, 'images.tar'), archive);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * Publishes the archive. If another bed has made one meanwhile, that one counts, and its images replace ours.
 */
function publish(made: string, archive: string): void {
  try {
    linkSync(made, archive);
  } catch (error) {
    if (!existsSync(archive)) throw error;
  }
}

async function makeRoot(root: string, busybox: string): Promise<void> {
  for (const dir of ['bin', 'etc', 'tmp', 'data', 'www/cgi-bin'])
    mkdirSync(join(root, dir), { recursive: true });
  chmodSync(join(root, 'tmp'), 0o1777);
  await must(['cp', busybox, join(root, 'bin', 'busybox')]);
  const commands = (await must([busybox, '--list'])).split('\n').filter((name) => name !== 'busybox');
  for (const name of commands) linkSync(join(root, 'bin', 'busybox'), join(root, 'bin', name));
  await addPrograms(root);
  for (const [path, content] of Object.entries(FILES)) {
    const script = content.startsWith('#!');
    writeFileSync(join(root, path), content, { mode: script ? 0o755 : 0o644 });
  }
}

async function addPrograms(root: string): Promise<void> {
  for (const [name, input] of Object.entries({ lookup: LOOKUP, datagrams: DATAGRAMS }))
    await must(['musl-gcc', '-static', '-Os', '-x', 'c', '-', '-o', join(root, 'bin', name)], { input });
  const program = '/usr/bin/getent';
  const libraries = (await must(['ldd', program])).match(/\/\S+/g) ?? [];
  for (const path of [program, ...libraries]) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    copyFileSync(path, join(root, path));
  }
}

/** Returns the path of a busybox that needs no libraries. */
async function staticBusybox(): Promise<string> {
  for (const path of ['/bin/busybox', '/usr/bin/busybox']) {
    if (existsSync(path) && (await run(['ldd', path])).code !== 0) return path;
  }
  throw new Error('no static busybox here: install the package busybox-static');
}
