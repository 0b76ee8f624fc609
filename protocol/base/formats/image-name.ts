/** Reads names of images as Docker does: `[HOST[:PORT]/]PATH[:TAG][@DIGEST]`. */

/**
 * Writes a name as Docker's client does: without Docker's own registry, and with the tag `latest` if there is
 * none.
 */
export const familiarImageName = (image: string): string => {
  if (isImageId(image)) return image;
  const short = image.replace(/^(index\.)?docker\.io\//, '').replace(/^library\/(?=[^/]+$)/, '');
  const isPinned = short.includes('@') || /:[^/]+$/.test(short);
  return isPinned ? short : `${short}:latest`;
};

/** True for an image id, which only a host with that image knows, but no registry. */
export const isImageId = (image: string): boolean => /^(sha256:)?[0-9a-f]{64}$/.test(image);

export const digestOf = (image: string): string | null => image.split('@')[1] ?? null;

/** Removes the digest: `nginx:1.31` for `nginx:1.31@sha256:...`. A name without a tag keeps its digest. */
export function withoutDigest(image: string): string {
  const [tagged = ''] = image.split('@');
  return tagged.lastIndexOf(':') > tagged.lastIndexOf('/') ? tagged : image;
}

/** Removes tag and digest: `nginx` for `docker.io/library/nginx:1.31`. */
export const imageRepository = (image: string): string =>
  familiarImageName(image.replace(/@.*/, '')).replace(/:[^:/]*$/, '');

/** Registry at the start of a name; null means Docker's own. */
export function imageRegistry(image: string): string | null {
  const [first = '', ...rest] = image.split('/');
  const isHost = rest.length > 0 && (/[.:A-Z]/.test(first) || first === 'localhost');
  return isHost ? first : null;
}

/** True for Docker's official images, such as `postgres`. Only Docker can push to a name without a slash. */
export const isOfficialImage = (image: string): boolean => !imageRepository(image).includes('/');

const MAX_NAME = 255;
const LABEL = '[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?';
const HOST = new RegExp(`^(${LABEL}(\\.${LABEL})*|\\[[0-9a-fA-F:]+\\])(:\\d+)?$`);
const PART = /^[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*$/;
const TAG = /^\w[\w.-]{0,127}$/;
const DIGEST = /^(sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128})$/;

/** Says why Docker would refuse this name and how to write it; null if the name is correct. */
export function imageNameFault(image: string): string | null {
  const fault = image === '' ? 'it is empty: write NAME:TAG' : faultOf(image);
  return fault && `'${image}' is not a valid image name: ${fault}`;
}

function faultOf(image: string): string | null {
  if (/\s/.test(image)) return `spaces are not allowed: write '${image.trim().replace(/\s+/g, '-')}'`;
  if (/^[0-9a-f]{64}$/.test(image)) return `64 hex digits are an id, not a name: write 'sha256:${image}'`;
  const scheme = /^[a-z]+:\/\//i.exec(image)?.[0];
  if (scheme) return `omit '${scheme}': write '${image.slice(scheme.length)}'`;
  const [tagged = '', digest, ...more] = image.split('@');
  if (more.length > 0) return "there is more than one '@': write NAME:TAG@DIGEST";
  if (digest !== undefined && !DIGEST.test(digest))
    return `'${digest}' is not a digest: write sha256: and its 64 hex digits, or omit '@${digest}'`;
  const colon = tagged.indexOf(':', tagged.lastIndexOf('/') + 1);
  if (colon < 0) return nameFault(tagged);
  const name = tagged.slice(0, colon);
  return nameFault(name) ?? tagFault(name, tagged.slice(colon + 1));
}

function tagFault(name: string, tag: string): string | null {
  if (tag === '') return `there is no tag after ':': write '${name}' or '${name}:TAG'`;
  if (tag.includes(':')) return `there is more than one tag: write '${name}:${tag.split(':')[0] || 'TAG'}'`;
  if (TAG.test(tag)) return null;
  return `'${tag}' is not a valid tag: use at most 128 characters (letters, digits, '_', '.' and '-'), and do not begin with '.' or '-'`;
}

function nameFault(name: string): string | null {
  const filled = name
    .split('/')
    .filter((part) => part !== '')
    .join('/');
  if (filled === '') return 'there is no name: write NAME:TAG';
  if (filled !== name) return `there is nothing before or after a '/': write '${filled}'`;
  const host = imageRegistry(name);
  if (host !== null && !HOST.test(host)) return `'${host}' is not a registry address: write HOST:PORT/NAME`;
  const path = host === null ? name : name.slice(host.length + 1);
  const wrong = path.split('/').find((part) => !PART.test(part));
  if (wrong === undefined)
    return name.length > MAX_NAME ? `the name is longer than ${MAX_NAME} characters` : null;
  if (PART.test(wrong.toLowerCase())) {
    const small = path.toLowerCase();
    return `capital letters are not allowed: write '${host === null ? small : `${host}/${small}`}'`;
  }
  return `'${wrong}' is not a valid name: use lowercase letters and digits, with '.', '_', '__' or '-' between them`;
}

/**
 * Short name of an image: with its tag, or with the first letters of its digest if it has no tag or is an
 * upload.
 */
export const shortImageName = (image: string): string =>
  withoutDigest(image).replace(/((?:sha\d+|^shoal\.invalid\/.*):[0-9a-f]{12})[0-9a-f]+$/, '$1');

/** `nginx:1.31 (869a757fa1ed)`: tag and digest, for lists in which one tag stands for several images. */
export const imageWithShortDigest = (image: string): string => {
  const digest = withoutDigest(image) === image ? undefined : digestOf(image)?.split(':')[1];
  return shortImageName(image) + (digest === undefined ? '' : ` (${digest.slice(0, 12)})`);
};

/** The second name of an image that a deploy has built from these sources. A label would change its id. */
export const deployBuildName = (image: string, checksum: string): string =>
  `${imageRepository(image)}:by-deploy-${checksum.slice(0, 12)}`;

export const isDeployBuildName = (image: string, name: string): boolean =>
  name.startsWith(deployBuildName(image, ''));
