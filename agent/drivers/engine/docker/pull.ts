import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import { oneLine, oneLineOf } from '../../../base/system/error-text.ts';
import type { EngineTiming } from '../timing.ts';
import { type DockerApi, DockerFailed, getField, stringField } from './connection.ts';
import { repositoryAndTag } from './image.ts';
import { lookUpRegistryImage } from './registry.ts';
import {
  type FindMeshRegistryLogin,
  findRegistryLogin,
  isRegistryDenial,
  type RegistryLoginLookup,
  retryWithoutLogin,
} from './registry-login.ts';

/** The progress of an image's transfer to this host. */
export interface ImageTransferProgress {
  bytes: number;
  /** absent until the sizes of all layers are known */
  totalBytes?: number | undefined;
  /** name of the sending host; absent for a registry */
  from?: string;
  isUnpacking?: boolean;
}

/** Called whenever more bytes of an image have arrived. */
export type OnImageProgress = (transfer: ImageTransferProgress) => void;

/** Runs `bring`, which makes an image present, and notes whether the image is new on this host. */
export type TrackImageArrival = (
  image: string,
  origin: 'pulled' | 'built',
  bring: (count?: OnImageProgress) => Promise<void>,
) => Promise<void>;

/**
 * Returns a function that lets the engine pull an image. It throws the engine's reason in one line. A pull
 * may take days while data arrives.
 */
export function createPuller(
  connection: DockerApi,
  timing: EngineTiming,
  logins?: FindMeshRegistryLogin,
  watchArrival?: TrackImageArrival,
): (image: string, platform?: string) => Promise<void> {
  /**
   * counts the progress of all pulls together: the engine downloads only a few layers at once, so a pull may
   * wait for other pulls
   */
  let moves = 0;

  const pullWith = async (
    { login, note }: RegistryLoginLookup,
    image: string,
    platform?: string,
    count?: OnImageProgress,
  ): Promise<void> => {
    const abort = new AbortController();
    const progress = progressReader(count);
    const watch = watchSilence(
      image,
      () => moves,
      () => lookUpRegistryImage(connection, image, timing.callMs, { login, note }),
      timing,
    );
    void watch.gaveUp.then(() => abort.abort());
    try {
      const answer = await connection.open(
        `start pulling ${image}`,
        Number.POSITIVE_INFINITY,
        abort.signal,
        (docker) => docker.createImage(login ?? {}, { ...repositoryAndTag(image), platform }),
      );
      for await (const chunk of answer) if (progress.read(String(chunk))) moves += 1;
      progress.end();
    } catch (err) {
      if (abort.signal.aborted) throw new DockerFailed(await watch.gaveUp);
      if (!(err instanceof DockerFailed)) throw new DockerFailed(`${CUT_OFF}: ${oneLineOf(err)}`);
      throw isRegistryDenial(err) ? new DockerFailed(`${note}: ${err.message}`, err.status) : err;
    } finally {
      watch.end();
    }
  };
  const pull = async (image: string, platform?: string, count?: OnImageProgress): Promise<void> =>
    retryWithoutLogin(await findRegistryLogin(image, logins), (search) =>
      pullWith(search, image, platform, count),
    );
  if (!watchArrival) return pull;
  return (image, platform) => watchArrival(image, 'pulled', (count) => pull(image, platform, count));
}

const CUT_OFF = "the engine's response was interrupted in the middle of the pull";

interface Watch {
  /** resolves with the reason if the pull is given up */
  gaveUp: Promise<string>;
  end(): void;
}

/**
 * Gives up a pull if no data arrives for a while and the registry does not answer either. If the registry
 * answers, the pull may be queued behind other pulls, and gets more time.
 */
function watchSilence(
  image: string,
  moves: () => number,
  ask: () => Promise<unknown>,
  timing: EngineTiming,
): Watch {
  const { promise: gaveUp, resolve } = Promise.withResolvers<string>();
  let seen = moves();
  let silentMs = 0;
  let timer = setTimeout(judge, timing.pullIdleMs);
  let isOver = false;

  async function judge(): Promise<void> {
    silentMs = seen === moves() ? silentMs + timing.pullIdleMs : 0;
    seen = moves();
    const silence = `the registry sent no data for ${image} in ${silentMs / 1000} s`;
    if (silentMs >= timing.pullStuckMs) return resolve(silence);
    const why = silentMs === 0 ? null : await ask().then(() => null, oneLineOf);
    if (why !== null && seen === moves()) return resolve(`${silence}, and does not answer: ${why}`);
    if (!isOver) timer = setTimeout(judge, timing.pullIdleMs);
  }

  return {
    gaveUp,
    end() {
      isOver = true;
      clearTimeout(timer);
    },
  };
}

interface Progress {
  /**
   * Returns whether there was progress. A pull that fails later still has status 200, so an error line is
   * thrown as the reason.
   */
  read(chunk: string): boolean;
  /** Throws if the last line is incomplete. */
  end(): void;
}

/** Returns a function that takes the engine's reports on the layers of a pull, and sums them up. */
function byteCounter(count: OnImageProgress): (layer: string, status: string, detail: unknown) => void {
  const layers = new Map<string, { bytes: number; total: number | undefined }>();
  const numberAt = (detail: unknown, key: string): number | undefined =>
    Number(getField(detail, key)) || undefined;
  return (layer, status, detail) => {
    const current = numberAt(detail, 'current');
    const { bytes = 0, total } = layers.get(layer) ?? {};
    if (status === 'Pulling fs layer') layers.set(layer, { bytes, total });
    else if (status === 'Downloading')
      layers.set(layer, { bytes: current ?? 0, total: numberAt(detail, 'total') });
    else if (/^(Download complete|Pull complete|Extracting|Already exists)/.test(status))
      layers.set(layer, { bytes: total ?? bytes, total: total ?? bytes });
    if (current === undefined) return;
    const all = [...layers.values()];
    const sum = (key: 'bytes' | 'total'): number => all.reduce((before, one) => before + (one[key] ?? 0), 0);
    const totalBytes = all.every((one) => one.total !== undefined) ? sum('total') : undefined;
    count({
      bytes: sum('bytes'),
      totalBytes,
      isUnpacking: status === 'Extracting' && sum('bytes') === totalBytes,
    });
  };
}

function progressReader(count: OnImageProgress = () => undefined): Progress {
  const addUp = byteCounter(count);
  /** the last report for each layer; engines repeat it while nothing arrives */
  const layers = new Map<string, string>();
  let rest = '';

  function isNews(line: string): boolean {
    const said = parsed(line);
    const error = stringField(getField(said, 'errorDetail'), 'message') ?? stringField(said, 'error');
    if (error) throw new DockerFailed(oneLine(error));
    const layer = stringField(said, 'id') ?? '';
    const state = `${stringField(said, 'status')} ${getField(getField(said, 'progressDetail'), 'current')}`;
    if (layers.get(layer) === state) return false;
    layers.set(layer, state);
    addUp(layer, stringField(said, 'status') ?? '', getField(said, 'progressDetail'));
    return true;
  }

  return {
    read(chunk) {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() ?? '';
      return lines.filter(isNews).length > 0;
    },
    end() {
      if (rest.trim() !== '') throw new DockerFailed(CUT_OFF);
    },
  };
}

const parsed = (line: string): unknown => tryOr(null, () => JSON.parse(line));
