# shellcheck shell=bash
# Purpose: ask Docker about its containers, without starting it or waiting long for it.

# Ask this first: any docker command would start a stopped daemon through its socket.
docker_runs() { [[ -e /run/docker.pid ]]; }

ask_docker() { docker_runs && timeout 10 docker "$@" 2>/dev/null; }

# inspect_container <container> <Go template>
inspect_container() { ask_docker container inspect --format "$2" "$1"; }

# list_containers [<option of docker ps>...]: prints `<name> <state> <network> <image> <program> <published port>...` of each.
list_containers() {
  local ids
  ids=$(ask_docker ps --quiet "$@") || return 1
  if [[ -z $ids ]]; then return 0; fi
  # shellcheck disable=SC2086 # a list of IDs
  ask_docker container inspect --format '{{slice .Name 1}} {{.State.Status}} {{.HostConfig.NetworkMode}} {{.Config.Image}}
    {{- ""}} {{.Path}}{{range .HostConfig.PortBindings}}{{range .}} {{.HostPort}}{{end}}{{end}}' $ids
}

# container_mounts: prints `<path in the container> <path on the host>` of each mount of CONTAINER, parents first.
container_mounts() { inspect_container "$CONTAINER" '{{range .Mounts}}{{println .Destination .Source}}{{end}}' | sed '/^$/d' | sort; }

# is_detached <unit>: whether it starts a container with `docker run -d`, which returns at once.
is_detached() { [[ $(systemctl show -p ExecStart "$1") =~ docker(\ container)?\ run(\ .*)?\ (-[it]*d[it]*|--detach)\  ]]; }

# detached_container <unit>: prints the name of the container that it starts that way. Fails for other units.
detached_container() {
  is_detached "$1" && [[ $(systemctl show -p ExecStart "$1") =~ --name[=\ ]([^ ]+) ]] && printf '%s' "${BASH_REMATCH[1]}"
}
