#!/bin/sh
set -e
. /usr/local/bin/entrypoint-lib.sh
case $1 in -* | *.conf) set -- redis-server "$@" ;; esac
[ "$1" = redis-server ] || exec "$@"
[ "$(id -u)" != 0 ] || chown -R redis .
become redis "$0" "$@"
# The official image is compiled without protected mode.
exec "$@" --protected-mode no
