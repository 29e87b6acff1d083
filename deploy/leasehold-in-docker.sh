#!/bin/sh
# `leasehold` for a Mac, see docs/reference/install.md. It runs the image with copies of the files that you name. The container gets no
# credentials: kubectl logs in, and serves the container as a proxy on 127.0.0.1. This script must work with bash 3.2 and BSD tools.
set -ef

image=REGISTRY/leasehold:0.1.16
newline='
'
docker_options='' # one in each line
folder=''         # has the copies

fail() { # STATUS MESSAGE
    echo "leasehold: $2" >&2
    exit "$1"
}

add_docker_option() {
    docker_options=$docker_options$1$newline
}

# Docker takes the place of this shell, so that it gets the signals. A trap would be lost then, so another process cleans up.
run_after_exit() { # COMMAND...
    (
        trap '' INT HUP QUIT TERM
        while kill -0 $$; do sleep 0.2; done
        "$@"
    ) >/dev/null 2>&1 &
}

# ---- files ----

make_folder() {
    [ -z "$folder" ] || return 0
    folder=$(mktemp -d "$HOME/.leasehold.XXXXXX") # Colima shares only the home folder with containers
    run_after_exit rm -rf "$folder"
}

csv_field() {
    printf '"%s"' "$(printf %s "$1" | sed 's/"/""/g')"
}

add_mount() { # COPY TARGET
    add_docker_option "--mount=type=bind,readonly,$(csv_field "src=$1"),$(csv_field "dst=$2")"
}

# The container gets the text of stdin under the user's name for the file, so the commands that Leasehold prints are right for the host.
mount_as() { # NAME
    case $1 in
    /*) target=$1 ;;
    *) target=/work/${1#./} ;;
    esac
    make_folder
    copy=$folder/$(printf %s "$target" | cksum | tr -c '0-9\n' -)
    [ ! -e "$copy" ] || return 0

    cat >"$copy"
    chmod 644 "$copy" # the image has its own user
    add_mount "$copy" "$target"

    # The name scripts/../app.yaml also needs the folder scripts. Docker creates it for a hidden file in it.
    while [ "${target%/../*}" != "$target" ]; do
        target=${target%/../*}/
        add_mount "$copy" "$target.${copy##*/}-${#target}"
    done
}

is_file() {
    case $1 in /dev/*) return 1 ;; esac
    [ -f "$1" ] && [ -r "$1" ]
}

copy_if_file() {
    # shellcheck disable=SC2094 # mount_as writes only the copy
    if is_file "$1"; then mount_as "$1" <"$1"; fi
}

# ---- the command line ----

abbreviates() { # WORD OPTION
    case $1 in --?*) ;; *) return 1 ;; esac
    case $2 in "$1"*) ;; *) return 1 ;; esac
}

is_live() { # WORD
    case $1 in
    --live=no | --live=false) return 1 ;;
    --live | --live=*) return 0 ;;
    *) return 1 ;;
    esac
}

is_operand_after() { # PREVIOUS-WORD
    case $1 in
    --live | --*=*) return 0 ;;
    -*) return 1 ;;
    esac
}

read_command() {
    needs_cluster=no reads_stdin=no
    case ${1:-help} in
    inject | preflight) reads_stdin=yes ;;
    status | watch | members | wait | doctor | resign | transfer | release) needs_cluster=yes ;;
    help | version | -*) ;;
    *) fail 2 "this wrapper cannot run '$1': use Linux or a Pod (docs/reference/install.md#on-a-mac)" ;;
    esac
}

read_options() { # COMMAND WORD...
    context=${LEASEHOLD_CONTEXT:-} kubeconfig=${LEASEHOLD_KUBECONFIG:-}
    while [ $# -gt 1 ] && [ "$2" != -- ]; do
        previous=$1 word=$2
        shift
        case $word in
        -h | --help | --help=*) needs_cluster=no; return ;;
        --*=*) option=${word%%=*} value=${word#*=} ;;
        *) option=$previous value=$word ;;
        esac

        if abbreviates "$option" --context; then
            context=$value
        elif abbreviates "$option" --kubeconfig; then
            kubeconfig=$value
        else
            copy_if_file "$value"
        fi
        if is_file "$word" && is_operand_after "$previous"; then reads_stdin=no; fi
        if is_live "$word"; then needs_cluster=yes; fi
    done
}

# ---- the cluster ----

# Leasehold needs none of these. A node's proxy is another way to exec.
refused_paths() {
    namespace='namespaces/[^/]+'
    printf '/api/v1/%s,' "(watch/)?($namespace/)?secrets" "$namespace/serviceaccounts/[^/]+/token" \
        "$namespace/pods/[^/]+/(exec|attach|portforward)"
    printf '/api/v1/%s' 'nodes/[^/]+/proxy'
}

list_tree() { # PID
    echo "$1"
    for child in $(pgrep -P "$1"); do list_tree "$child"; done
}

# After a broken pipe, Docker leaves the container running. It ends first, since `preflight` needs the proxy to remove its objects.
# `kubectl` can be a launcher that starts the real one, as with minikube.
disconnect() {
    docker stop "$container" || true
    # shellcheck disable=SC2046 # one number in each line
    kill $(list_tree "$proxy")
}

# Sets $server. Every container can connect to the port, so the proxy answers only under a random path.
start_proxy() {
    path=$(od -An -N16 -tx1 /dev/urandom | tr -dc 0-9a-f)
    [ ${#path} = 32 ] || fail 1 "cannot read /dev/urandom"
    make_folder
    mkfifo "$folder/address"
    (
        trap '' INT HUP # after Ctrl-C, `preflight` still has to remove its objects
        exec kubectl --kubeconfig="$kubeconfig" --context="$context" proxy --address=127.0.0.1 --port=0 --api-prefix="/$path/" \
            --append-server-path --accept-hosts='^host\.docker\.internal$' --reject-paths="$(refused_paths)"
    ) >"$folder/address" 2>"$folder/log" &
    proxy=$! container=leasehold-${folder##*.}
    add_docker_option "--name=$container"
    run_after_exit disconnect

    read -r address <"$folder/address" || fail 1 "kubectl proxy has not started: $(cat "$folder/log")"
    server=http://host.docker.internal:${address##*:}/$path
}

# Prints the part of a kubeconfig that has the name and the namespace of the user's context.
print_context() {
    kubectl --kubeconfig="$kubeconfig" --context="$context" config view --minify -o go-template='{{with index .contexts 0}}
current-context: {{printf "%q" .name}}
contexts:
- name: {{printf "%q" .name}}
  context: {cluster: kubectl-proxy, namespace: {{or .context.namespace "default" | printf "%q"}}}
{{end}}'
}

pass_variables() {
    for name in $(env | sed -n 's/^\(LEASEHOLD_[A-Z0-9_]*\)=.*/\1/p'); do
        add_docker_option "--env=$name"
    done
    copy_if_file "${LEASEHOLD_CONFIG:-}"
}

connect_to_cluster() {
    command -v kubectl >/dev/null || fail 1 "this wrapper needs kubectl to reach the cluster: put it on your PATH"
    contexts=$(print_context)
    kubectl --kubeconfig="$kubeconfig" --context="$context" api-versions >/dev/null # in the foreground, where a login can ask questions
    start_proxy

    mount_as "${kubeconfig:-/kubectl-proxy}" <<END
$contexts
clusters: [{name: kubectl-proxy, cluster: {server: "$server"}}]
END
    add_docker_option --env=KUBECONFIG=/kubectl-proxy
    pass_variables

    # Docker gives containers the variables of its own HTTP proxy, which must not see the path.
    add_docker_option '--env=NO_PROXY=*'
    add_docker_option '--env=no_proxy=*'
}

# ---- main ----

read_command "$@"
read_options "$@"
if [ $needs_cluster = yes ]; then
    connect_to_cluster
else
    add_docker_option --network=none
fi

# Docker reads all of its stdin. It would wait for the keyboard, or empty the input of a loop.
if [ $reads_stdin = no ] || [ -t 0 ]; then exec </dev/null; fi

IFS=$newline
# Without --init, Leasehold would be PID 1, and Ctrl-C would not end it.
# shellcheck disable=SC2086 # split into lines
exec docker run --rm --init --interactive --tmpfs=/work --workdir=/work $docker_options "$image" "$@"
