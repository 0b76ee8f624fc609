# variables come from the shell, .env, --env-file and env_file
app 'env_file: app.env' 'environment: {A: "${A:?}", B: "${B:-default}", C: null}'
printf 'A=app.env\nD=app.env\n' >app.env
fails '$COMPOSE up -d # without A'
printf 'A=.env\nB=.env\nC=.env\n' >.env
echo 'A=live.env' >live.env
show() { "$@" run --rm app sh -c 'echo $A $B ${C-unset} $D'; }
prints 'B=shell show $COMPOSE'
prints 'show $COMPOSE --env-file live.env'
prints 'show $COMPOSE --env-file .env --env-file live.env'
prints 'cd / && show $COMPOSE -f $OLDPWD/compose.yaml'
fails '$COMPOSE --env-file typo.env up -d'
