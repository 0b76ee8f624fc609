#!/bin/sh
set -e
. /usr/local/bin/entrypoint-lib.sh
[ "$(id -u)" != 0 ] || chown -R 999:999 /var/lib/rabbitmq
become 999 "$0" "$@"
exec "$@"
