# a writable file that an editor has replaced does not block `up`
create app.json
app 'volumes: [./app.json:/project/app.json]'
does '$COMPOSE up -d'
does 'replace app.json'
does '$COMPOSE up -d'
