#!/bin/sh
set -e
. /usr/local/bin/entrypoint-lib.sh
case $1 in -*) set -- mariadbd "$@" ;; esac
[ "$1" = mariadbd ] || exec "$@"
for key in ROOT_PASSWORD RANDOM_ROOT_PASSWORD DATABASE USER PASSWORD; do
  from_file "MARIADB_$key" "MYSQL_$key"
  eval "export MARIADB_$key=\"\${MARIADB_$key:-\$MYSQL_$key}\""
done
[ "$(id -u)" != 0 ] || chown -R mysql /var/lib/mysql
become mysql "$0" "$@"
if [ ! -d /var/lib/mysql/mysql ]; then
  [ -z "$MARIADB_RANDOM_ROOT_PASSWORD" ] || MARIADB_ROOT_PASSWORD=$(head -c 24 /dev/urandom | base64)
  if [ -z "$MARIADB_ROOT_PASSWORD" ]; then
    echo 'Error: the database is not initialised: set MARIADB_ROOT_PASSWORD or MARIADB_RANDOM_ROOT_PASSWORD' >&2
    exit 1
  fi
  mariadb-install-db --datadir=/var/lib/mysql --skip-test-db --auth-root-authentication-method=normal > /dev/null
  {
    echo "FLUSH PRIVILEGES;"
    echo "CREATE USER healthcheck@'127.0.0.1';"
    echo "GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD' WITH GRANT OPTION;"
    echo "ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';"
    [ -z "$MARIADB_DATABASE" ] || echo "CREATE DATABASE \`$MARIADB_DATABASE\`;"
    [ -z "$MARIADB_USER" ] || echo "GRANT ALL ON \`$MARIADB_DATABASE\`.* TO '$MARIADB_USER'@'%' IDENTIFIED BY '$MARIADB_PASSWORD';"
  } | mariadbd --bootstrap
fi
exec "$@"
