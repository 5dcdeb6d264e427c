# shellcheck shell=sh
# The hook preStop: a ready node keeps serving until all other pods are ready. Arguments: NAME DOMAIN FILE_WITH_REPLICAS
# A rolling update ignores the disruption budget, and deletes a pod while one with a lower ordinal is down. The cluster's health would
# not do, because it fails during an update that adds a listener.
# Only a node's answer ends the wait. A probe that crashes or hangs says nothing about the node.
name=$1 domain=$2 replicas_file=$3

# Succeeds if the node at a host is ready. Otherwise prints the reason, if there is one within five seconds.
# BusyBox 1.35 crashes on wget -T, and each call of its timeout leaves a zombie, because the node is process 1.
probe() {
    wget -q -Y off -O /dev/null "http://$1:9480/health/ready" 2>&1 &
    for _ in $(seq 50); do
        kill -0 $! 2>/dev/null || break
        sleep 0.1
    done
    kill $! 2>/dev/null
    wait $!
}

is_out_of_service() {
    case $(probe 127.0.0.1) in
        *"HTTP/1.1 503"* | *"Connection refused"*) return 0 ;;
        *) return 1 ;;
    esac
}

others_are_ready() {
    id=$(cat "$replicas_file") && [ "$id" -gt 0 ] || return 1
    while [ "$id" -gt 0 ]; do
        [ "$id" = "$RAFTLOG_NODE_ID" ] || probe "$name-$id.$domain" || return 1
        id=$((id - 1))
    done
}

until others_are_ready || is_out_of_service; do sleep 1; done
