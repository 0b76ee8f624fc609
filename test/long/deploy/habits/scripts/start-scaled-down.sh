# `start` fails if there is no replica to start
app
does '$COMPOSE scale app=0'
fails '$COMPOSE start'
