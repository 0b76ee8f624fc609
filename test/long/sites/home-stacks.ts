// The stacks of the story of a server at home.
import { WEB_IMAGE } from '../../hosts/bed.ts';
import { postgresFile } from '../data/postgres.ts';

export const on = (index: number) => ({ placement: { constraints: [`node.hostname==h${index}`] } });

/**
 * Answers with the table `note`. It sends three messages of PostgreSQL's protocol: the login, the query and
 * the end.
 */
const NOTE_PAGE = String.raw`#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
printf '\0\0\0\27\0\3\0\0user\0postgres\0\0Q\0\0\0\17table note\0X\0\0\0\4' | nc db 5432 | strings
`;

/** PostgreSQL and a page that reads from it, both on one host. */
export function notesFile(index: number): string {
  const environment = { POSTGRES_HOST_AUTH_METHOD: 'trust', POSTGRES_INITDB_ARGS: '--no-sync' };
  const file = JSON.parse(postgresFile({ service: { deploy: on(index), environment } }));
  file.services.web = {
    image: WEB_IMAGE,
    environment: { NOTE_PAGE },
    command: ['sh', '-c', 'cd /www/cgi-bin; echo "$$NOTE_PAGE" >note; chmod +x note; exec /serve'],
    expose: [80],
    ports: [{ target: 80, published: 8081, mode: 'host' }],
    deploy: on(index),
  };
  return JSON.stringify(file);
}

/** The services `at1` and `at2`, on the hosts of these numbers. */
export function pairFile(): string {
  const service = (index: number) => ({
    image: WEB_IMAGE,
    command: ['sh', '-c', `echo started at ${index}; exec /serve`],
    deploy: on(index),
  });
  return JSON.stringify({ services: { at1: service(1), at2: service(2) } });
}

/** A task that begins at home, and whose volume has a standby. */
export const filesFile = (failover: 'manual' | 'fenced'): string =>
  JSON.stringify({
    services: { box: { image: WEB_IMAGE, volumes: ['data:/data'] } },
    'x-shoal': { site: 'home' },
    volumes: { data: { 'x-shoal': { copies: 1, every: '5s', failover } } },
  });
