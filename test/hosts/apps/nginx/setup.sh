mkdir -p /var/lib/nginx /var/log/nginx
ln -s /dev/stdout /var/log/nginx/access.log
ln -s /dev/stderr /var/log/nginx/error.log
cat > /etc/nginx/nginx.conf <<'CONF'
user nginx;
worker_processes auto;
error_log /var/log/nginx/error.log notice;
events { worker_connections 1024; }
http {
  include mime.types;
  access_log /var/log/nginx/access.log;
  keepalive_timeout 65;
  include /etc/nginx/conf.d/*.conf;
}
CONF
echo 'server { listen 80; root /usr/share/nginx/html; }' > /etc/nginx/conf.d/default.conf
