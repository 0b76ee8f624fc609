mkdir -p /var/lib/rabbitmq /var/log/rabbitmq /etc/rabbitmq
chown -R 999:999 /var/lib/rabbitmq /var/log/rabbitmq /etc/rabbitmq
echo '[rabbitmq_management].' > /etc/rabbitmq/enabled_plugins
# Debian's own commands change their user by su.
for program in /usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/*; do ln -s "$program" /usr/local/bin/; done
