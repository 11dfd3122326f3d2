# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: http.sh
#
# Purpose: the names that the scripts of RabbitMQ share, and the inputs of their Python code.

AMQP_PORT=5672
API_PORT=15672
CLUSTER_PORT=25672
RABBITMQ_UNIT=rabbitmq-server.service
RABBITMQ_HOME=/opt/keybuzz/rabbitmq
RABBITMQ_DATA=$RABBITMQ_HOME/data
RABBITMQ_FILE=/etc/rabbitmq/rabbitmq.conf
ENVIRONMENT_FILE=/etc/rabbitmq/rabbitmq-env.conf
RABBITMQ_COOKIE=/var/lib/rabbitmq/.erlang.cookie
FRAGMENT=50-rabbitmq.cfg
BACKEND=be_rabbitmq
DEAD_LETTERS=keybuzz.dead-letters
# The applications' user, and the monitoring user with read-only access. An adopted cluster has one user for both.
APP=${ADOPTED_USER:-keybuzz}
MONITOR=${ADOPTED_USER:-keybuzz-monitor}
APP_VHOST=$VHOST
if [[ -n ${ADOPTED_USER:-} ]]; then APP_VHOST=${ADOPTED_VHOST:-/}; fi

PYTHON_INPUTS=(host "$HOST" address "$ADDRESS" nodes "${SERVERS[*]}" monitor "$MONITOR" user "$APP" vhost "$APP_VHOST")
