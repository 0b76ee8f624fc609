/** The API of the images on hosts. */

export interface ImageInfo {
  host: string;
  id: string;
  /** tags first, then digests */
  names: string[];
  /** includes layers that other images share */
  bytes: number;
  /** null: shoal did not bring the image, and never removes it */
  origin: 'pulled' | 'built' | null;
  /**
   * the first that applies. current: a service or the proxy names it; container: a container has it, also an ended one;
   * deploying: a deploy has just sent it; history: a former version names it; tagged: a user has given it a name too
   */
  use: 'current' | 'container' | 'deploying' | 'history' | 'tagged' | 'unused';
  /** services with a version that names the image */
  services: string[];
}
