# Three raftlog nodes with TLS, logins and permissions, on one machine. See docs/how-to/installing.md, "Compose".
name: raftlog

x-node: &node
  image: raftlog:0.11.0-SNAPSHOT
  restart: on-failure:5
  stop_grace_period: 60s
  mem_limit: 2g # The heap is a quarter of it.
  depends_on:
    keys: {condition: service_completed_successfully}
  healthcheck:
    test: [CMD, wget, -q, -Y, "off", -O, /dev/null, "http://127.0.0.1:9480/health/ready"]
    interval: 5s
    start_period: 5m

x-environment: &environment
  RAFTLOG_CLUSTER_ID: compose
  RAFTLOG_CLUSTER_NODES: 1@rl1:9501,2@rl2:9501,3@rl3:9501
  RAFTLOG_SECURITY_FILE: /etc/raftlog/keys/cluster.pem
  RAFTLOG_SECURITY_ADMIN_PASSWORD_FILE: /etc/raftlog/keys/admin.password
  RAFTLOG_CONSOLE_ACCESS: change
  RAFTLOG_CONSOLE_PEERS: 127.0.0.1:19301,127.0.0.1:19302,127.0.0.1:19303

services:
  # Creates the cluster's keys and the password of the user admin, once. A new volume at this path belongs to the nodes' user.
  keys:
    image: raftlog:0.11.0-SNAPSHOT
    volumes: [keys:/var/lib/raftlog]
    entrypoint: [sh, -euc]
    command:
      - |
        umask 077
        [ -s cluster.pem ] || raftlog security init cluster.pem
        [ -s admin.password ] || head -c 18 /dev/urandom | base64 >admin.password

  # Other containers connect to rl1:9092 or rl1:9401. The listeners named host are for clients on this machine.
  rl1:
    <<: *node
    volumes: [rl1:/var/lib/raftlog, keys:/etc/raftlog/keys:ro]
    ports: ["127.0.0.1:19091:19091", "127.0.0.1:19401:19401", "127.0.0.1:19301:9400"]
    environment:
      <<: *environment
      RAFTLOG_NODE_ID: "1"
      RAFTLOG_KAFKA_LISTEN: 0.0.0.0:9092,host://0.0.0.0:19091
      RAFTLOG_KAFKA_ADVERTISED: host://127.0.0.1:19091
      RAFTLOG_LISTEN: 0.0.0.0:9401,host://0.0.0.0:19401
      RAFTLOG_ADVERTISED: host://127.0.0.1:19401

  rl2:
    <<: *node
    volumes: [rl2:/var/lib/raftlog, keys:/etc/raftlog/keys:ro]
    ports: ["127.0.0.1:19092:19092", "127.0.0.1:19402:19402", "127.0.0.1:19302:9400"]
    environment:
      <<: *environment
      RAFTLOG_NODE_ID: "2"
      RAFTLOG_KAFKA_LISTEN: 0.0.0.0:9092,host://0.0.0.0:19092
      RAFTLOG_KAFKA_ADVERTISED: host://127.0.0.1:19092
      RAFTLOG_LISTEN: 0.0.0.0:9401,host://0.0.0.0:19402
      RAFTLOG_ADVERTISED: host://127.0.0.1:19402

  rl3:
    <<: *node
    volumes: [rl3:/var/lib/raftlog, keys:/etc/raftlog/keys:ro]
    ports: ["127.0.0.1:19093:19093", "127.0.0.1:19403:19403", "127.0.0.1:19303:9400"]
    environment:
      <<: *environment
      RAFTLOG_NODE_ID: "3"
      RAFTLOG_KAFKA_LISTEN: 0.0.0.0:9092,host://0.0.0.0:19093
      RAFTLOG_KAFKA_ADVERTISED: host://127.0.0.1:19093
      RAFTLOG_LISTEN: 0.0.0.0:9401,host://0.0.0.0:19403
      RAFTLOG_ADVERTISED: host://127.0.0.1:19403

volumes:
  keys:
  rl1:
  rl2:
  rl3:
