ln -s python3 /usr/bin/python
rm /usr/lib/python3*/EXTERNALLY-MANAGED
# Debian's psycopg2 is compiled already, like the one that pip knows as psycopg2-binary.
cd /usr/lib/python3/dist-packages
for info in psycopg2-*-info; do
  mv "$info" "psycopg2_binary-${info#psycopg2-}"
done
sed -i 's/^Name: psycopg2$/&-binary/' psycopg2_binary-*-info/[PM][KE]*
# Python compiles the modules that it imports here. Otherwise each container would compile them at its start.
python -c 'import flask, gunicorn.app.wsgiapp, gunicorn.glogging, gunicorn.workers.sync, psycopg2, redis, urllib.request'
python -c 'import encodings.idna, pip._internal.cli.main, pip._internal.commands.install, pip._internal.resolution.resolvelib.resolver'
