#!/bin/sh
set -e
if [ "$1" = apache2-foreground ] && [ ! -e index.php ]; then
  cp -r /usr/src/wordpress/. .
  chown -R www-data:www-data .
fi
exec "$@"
