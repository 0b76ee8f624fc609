# a mounted file is edited or replaced, and its service restarted
create app.conf
app 'volumes: [./app.conf:/project/app.conf:ro]'
does '$COMPOSE up -d'
does 'edit app.conf'
does '$COMPOSE restart app'
does 'replace app.conf'
does '$COMPOSE restart app'
does '$COMPOSE up -d'
prints '$COMPOSE exec -T app cat /project/app.conf'
