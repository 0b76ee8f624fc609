/** Runs the installer on a host. A failure leaves the version and the flags that ran before. */
import { createReadStream, statSync } from 'node:fs';
import { formatBytes } from '../../../protocol/base/text/bytes.ts';
import { badRequest } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { versionText } from '../../base/process/own-version.ts';
import type { Context } from '../../connection/context.ts';
import type { Package } from '../../install/archive.ts';
import { quote, reasonOf, type ScriptResult, type Shell } from './shell.ts';

const INSTALLER = new URL('../../install/install.sh', import.meta.url);

const IN_FOLDER = `set -e; folder=$(mktemp -d /var/tmp/shoal.XXXXXX); trap 'rm -rf "$folder"' EXIT`;

/** null: the host keeps its flags */
type Flags = readonly string[] | null;

/**
 * Runs `$folder/install.sh`. If that fails, the last line of the output is the reason that an agent has
 * logged meanwhile.
 */
function installerLines(source: string, flags: Flags): string {
  const options = ['--start', ...(flags ? ['--', ...flags] : [])].map(quote).join(' ');
  return `logged=$(stat -c %s /var/log/shoal.log 2>/dev/null || echo 0); since=$(date +%s)
SHOAL_STEPS=1 sh $folder/install.sh ${source} ${options} && exit
{ tail -c +$((logged + 1)) /var/log/shoal.log || true; journalctl -u shoal --since=@$since -o cat; } 2>/dev/null | grep '^shoal agent: '
exit 1`;
}

function check(shell: Shell, ran: ScriptResult): void {
  if (ran.code === 0) return;
  const logged = /^shoal agent: (.*)\n(?!.)/m.exec(String(ran.out))?.[1];
  throw badRequest(`${shell.name}: ${reasonOf(ran)}${logged ? ` (${oneLine(logged)})` : ''}`);
}

/** Copies a package to the host, and runs the installer in it. */
export async function install(context: Context, shell: Shell, found: Package, flags: Flags): Promise<void> {
  context.tell(`${shell.name}: installing ${versionText(found)}, ${formatBytes(statSync(found.file).size)}`);
  shell.doing('copying the package');
  const script = `${IN_FOLDER}
cat >$folder/shoal.tgz
sha256sum $folder/shoal.tgz | grep -q ^${found.sha256} || { echo 'the package has not arrived whole; nothing was changed' >&2; exit 1; }
tar -xzOf $folder/shoal.tgz package/cli/install/install.sh >$folder/install.sh
${installerLines('$folder/shoal.tgz', flags)}`;
  check(shell, await shell.run(script, createReadStream(found.file)));
}

/** Returns the installed version if `restart` has failed because files of its program have changed. */
export const damagedVersion = ({ message }: Error): string | undefined =>
  /\/opt\/shoal\/([\d.]+)\S* is damaged: install/.exec(message)?.[1];

/**
 * Starts the installed agent, or restarts it with other flags. This program's installer does that, since
 * older ones cannot.
 */
export async function restart(context: Context, shell: Shell, flags: Flags): Promise<void> {
  context.tell(`${shell.name}: starting the agent${flags ? ` with ${flags.join(' ')}` : ''}`);
  const script = `${IN_FOLDER}; cat >$folder/install.sh; ${installerLines('--installed', flags)}`;
  check(shell, await shell.run(script, createReadStream(INSTALLER)));
}
