/**
 * Corrects Docker's list of containers. Docker updates the list only once it has saved a container's state,
 * so a container that has ended on a full disk stays listed as running.
 */
import { type DockerApi, isStatus } from './connection.ts';

interface Listed {
  Id: string;
  State: string;
}

export const hasProcesses = ({ State }: Pick<Listed, 'State'>): boolean =>
  !['created', 'exited', 'removing', 'dead'].includes(State);

/**
 * Asks Docker about each container that is listed with processes, and leaves out those that are gone. Without
 * an answer the list counts. Each question is a call, so filter the list first.
 */
export async function withTrueStates<T extends Listed>(
  connection: DockerApi,
  listed: readonly T[],
  ms: number,
): Promise<T[]> {
  async function correct(one: T): Promise<T[]> {
    if (!hasProcesses(one)) return [one];
    try {
      const { State } = await connection.call<{ State: { Status?: string } }>(
        'show a container',
        ms,
        (docker) => docker.getContainer(one.Id).inspect(),
      );
      return [{ ...one, State: State.Status ?? one.State }];
    } catch (error) {
      return isStatus(error, 404) ? [] : [one];
    }
  }
  return (await Promise.all(listed.map(correct))).flat();
}

export const stillRunning = async <T extends Listed>(
  connection: DockerApi,
  listed: readonly T[],
  ms: number,
): Promise<T[]> => (await withTrueStates(connection, listed, ms)).filter(hasProcesses);
