/** Automatic updates to new images: the label that asks for them, and their state as the API shows it. */

export interface AutoUpdateSettings {
  /** time between two checks of the registry */
  everyMs: number;
  /** how long the tag must have had a digest before services get it */
  minAgeMs: number;
  /** the service may be updated although it writes volumes */
  withVolumes: boolean;
}

/** The services of a stack that get the new images of one tag together. */
export interface AutoUpdateInfo {
  /** the tag, `nginx:1.31` */
  image: string;
  stack: string | null;
  services: string[];
  everyMs: number;
  minAgeMs: number;
  /** the last check that the registry has answered, and the host that asked; null before the first one */
  checkedAt: string | null;
  checkedBy: string | null;
  /** the tag's digest at that check, and since when the tag has had it */
  digest: string | null;
  seenAt: string | null;
  /** why the last check has failed; null if it has not */
  error: string | null;
  /**
   * current: all services have the digest; waiting: for `min_age`, or for the end of another update; refused:
   * the digest has failed or was taken back, and is not tried again; blocked: an operator must remove what
   * `message` names
   */
  state: 'unchecked' | 'current' | 'waiting' | 'updating' | 'refused' | 'blocked';
  /** one line that explains the state */
  message: string | null;
}
