mkdir -p /usr/src/wordpress /var/www/html
# Debian's files link to other packages, and some links lead to packages that are not here.
find -L /usr/share/wordpress -type l -exec rm {} +
cp -rL /usr/share/wordpress/. /usr/src/wordpress
rm -rf /usr/share/wordpress /usr/share/javascript /usr/share/nodejs /usr/src/wordpress/.htaccess
cat > /usr/src/wordpress/wp-config.php <<'PHP'
<?php
foreach (['HOST' => 'mysql', 'USER' => '', 'PASSWORD' => '', 'NAME' => 'wordpress'] as $key => $default) {
  $file = getenv("WORDPRESS_DB_{$key}_FILE");
  define("DB_$key", $file ? trim(file_get_contents($file)) : (getenv("WORDPRESS_DB_$key") ?: $default));
}
$table_prefix = getenv('WORDPRESS_TABLE_PREFIX') ?: 'wp_';
if (str_contains($_SERVER['HTTP_X_FORWARDED_PROTO'] ?? '', 'https')) $_SERVER['HTTPS'] = 'on';
// Test hosts reach no other server, and each try would wait for its timeout.
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
eval(getenv('WORDPRESS_CONFIG_EXTRA') ?: '');
defined('ABSPATH') || define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';
PHP
printf 'extension=%s\n' mysqlnd mysqli ctype > "$(echo /etc/php/*/apache2)/php.ini"
mkdir -p /etc/apache2
for module in mpm_prefork authz_core dir mime; do
  echo "LoadModule ${module}_module /usr/lib/apache2/modules/mod_$module.so"
done > /etc/apache2/apache2.conf
cat >> /etc/apache2/apache2.conf <<CONF
LoadModule php_module $(echo /usr/lib/apache2/modules/libphp*.so)
ServerName localhost
Listen 80
User www-data
Group www-data
PidFile /run/apache2.pid
ErrorLog /dev/stderr
TransferLog /dev/stdout
TypesConfig /etc/mime.types
DocumentRoot /var/www/html
DirectoryIndex index.php
AddHandler application/x-httpd-php .php
CONF
