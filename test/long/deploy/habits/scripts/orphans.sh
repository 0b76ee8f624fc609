# `--remove-orphans` removes what the file has lost, but no inactive profile
shop
does '$COMPOSE --profile debug up -d'
sed -i '/^  worker:/,+2d' compose.yaml
does '$COMPOSE up -d'
does '$COMPOSE up -d --remove-orphans db'
sed -i '/^  web:/,+3d' compose.yaml
does '$COMPOSE down'
does '$COMPOSE down --remove-orphans'
