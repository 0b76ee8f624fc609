import { UsageError } from '../../base/failure.ts';

export interface Target {
  service: string;
  replicas: number;
}

export const parseTarget = (text: string): Target => {
  const match = /^([^=]+)=(\d{1,9})$/.exec(text);
  if (!match) throw new UsageError(`'${text}': use SERVICE=NUMBER, such as web=3`);
  return { service: match[1]!, replicas: Number(match[2]) };
};
