/** Platforms as Docker writes them, such as `linux/arm64` and `linux/arm/v7`, and which hosts run them. */

export interface OsAndArch {
  os: string;
  /** in the words of the engine or of Docker's platforms: `x86_64`, `arm64` */
  arch: string;
}

/**
 * Names that image platforms, engines and QEMU use for the same architecture. The name in platforms comes
 * first.
 */
const PROCESSORS = [
  ['amd64', 'x86_64'],
  ['arm64', 'aarch64'],
  ['386', 'i386', 'i686'],
  ['arm', 'armv7l', 'armv6l', 'armv8l', 'armhf'],
  ['loong64', 'loongarch64'],
  ['mips64le', 'mips64', 'mips64el'],
];
const usual = (arch: string): string => PROCESSORS.find((names) => names.includes(arch))?.[0] ?? arch;
/** Architectures that also run the programs of their 32-bit predecessor. */
const OLDER: Record<string, string> = { amd64: '386', arm64: 'arm' };
const SYSTEMS = ['linux', 'windows', 'darwin', 'freebsd'];

function partsOf(platform: string): { os?: string; arch?: string; variant?: string } {
  const parts = platform.toLowerCase().split('/');
  const os = SYSTEMS.includes(parts[0] ?? '') ? parts.shift() : undefined;
  const [arch, variant] = parts;
  return { ...(os && { os }), ...(arch && { arch: usual(arch) }), ...(variant && { variant }) };
}

/** The platform to build for, so that the image runs on this machine. */
export const platformOf = ({ os, arch }: OsAndArch): string =>
  [os, usual(arch), /^arm(v[67])l$/.exec(arch)?.[1]].filter(Boolean).join('/');

/** The machine that a platform is meant for. */
export function machineOf(platform: string): OsAndArch {
  const { os = 'linux', arch = '' } = partsOf(platform);
  return { os, arch };
}

/**
 * True if the platform names this machine's system and architecture. It may be one part alone, such as
 * `arm64`.
 */
export function matchesPlatform(platform: string, { os, arch }: OsAndArch): boolean {
  const wanted = partsOf(platform);
  return (wanted.os ?? os) === os && (wanted.arch === undefined || wanted.arch === usual(arch));
}

/** True if the machine runs the programs of this platform without an emulator. */
export function runsNatively(platform: string, machine: OsAndArch): boolean {
  if (machine.arch === 'armv6l' && partsOf(platform).variant === 'v7') return false;
  const older = OLDER[usual(machine.arch)];
  return (
    matchesPlatform(platform, machine) ||
    (older !== undefined && matchesPlatform(platform, { ...machine, arch: older }))
  );
}

/** The names under which QEMU may emulate this platform on a machine. */
export function emulatorNames(platform: string, machine: OsAndArch): string[] {
  const { os = machine.os, arch } = partsOf(platform);
  if (arch === undefined || os !== machine.os) return [];
  return PROCESSORS.find((names) => names.includes(arch)) ?? [arch];
}

/**
 * True if the machine runs one of the platforms. Also true if there are no platforms, or the machine's
 * architecture is unknown.
 */
export const runsOneOfPlatforms = (platforms: readonly string[], machine: OsAndArch): boolean =>
  platforms.length === 0 ||
  machine.arch === '' ||
  platforms.some((platform) => runsNatively(platform, machine));
