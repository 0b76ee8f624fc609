mkdir -p /run/mysqld /var/lib/mysql
chown mysql:mysql /run/mysqld /var/lib/mysql
mkdir -p /etc/mysql/conf.d
printf '[mariadbd]\nskip-name-resolve\ninnodb_log_file_size=16M\n!includedir /etc/mysql/conf.d/\n' > /etc/mysql/my.cnf
