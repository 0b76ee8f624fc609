# a mounted file is edited, and its service restarted
echo one >app.conf
app 'volumes: [./app.conf:/app.conf:ro]'
does '$COMPOSE up -d'
echo two >app.conf
does '$COMPOSE restart app'
$COMPOSE up -d app
prints '$COMPOSE exec -T app cat /app.conf'
