#!/bin/sh
set -e
# Checks what the official script checks for --connect --innodb_initialized.
query="SELECT 1 FROM information_schema.engines WHERE engine = 'InnoDB' AND support IN ('YES', 'DEFAULT')"
[ "$(mariadb --host 127.0.0.1 --user healthcheck --skip-column-names --execute "$query")" = 1 ]
