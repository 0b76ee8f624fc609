/**
 * The names of images that deployers upload: `shoal.invalid/STACK/NAME:DIGEST`. No registry can answer for
 * them (rule A12).
 */
import { imageRegistry } from './image-name.ts';

const REGISTRY = 'shoal.invalid';
const WORDS = '[a-z0-9]+(?:[_-][a-z0-9]+)*';
const PLAIN = new RegExp(`^${WORDS}$`);
const UPLOAD = new RegExp(`^shoal\\.invalid/([^/]+)/${WORDS}:([0-9a-f]{64})$`);
const MAX_NAME_LETTERS = 80;

interface Upload {
  stack: string;
  /** the digest of the image's configuration, which both of Docker's image stores can prove */
  id: string;
}

/** A stack may have a name that an image may not, such as `Shop`. Such a name is written in hexadecimal. */
function partOf(stack: string): string {
  if (PLAIN.test(stack)) return stack;
  return `x.${[...stack].map((letter) => letter.charCodeAt(0).toString(16)).join('')}`;
}

function stackOf(part: string): string {
  if (!part.startsWith('x.')) return part;
  return part.slice(2).replace(/../g, (code) => String.fromCharCode(Number.parseInt(code, 16)));
}

/** `image`: the name in the compose file. */
export function uploadedImageName(image: string, { stack, id }: Upload): string {
  const end = image.replace(/:latest$/, '').slice(-MAX_NAME_LETTERS);
  const words = end.toLowerCase().match(/[a-z0-9]+/g) ?? ['image'];
  return `${REGISTRY}/${partOf(stack)}/${words.join('-')}:${id.replace('sha256:', '')}`;
}

/** Returns null if the name is not that of an upload. */
export function parseUploadName(image: string): Upload | null {
  const [, part, digest] = UPLOAD.exec(image) ?? [];
  if (part === undefined) return null;
  const stack = stackOf(part);
  return partOf(stack) === part ? { stack, id: `sha256:${digest}` } : null;
}

/** Also true for other spellings by which Docker could find an upload, such as one with a digest. */
export const mayNameUploadedImage = (image: string): boolean =>
  imageRegistry(image)?.toLowerCase() === REGISTRY;
