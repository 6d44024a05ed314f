# Three nodes, and a facade on 127.0.0.1:8080, without TLS and tokens.
# See docs/operating/containers.md.

name: pygmy

x-common: &common
  image: ${PYGMY_IMAGE:-localhost/pygmy}
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Covers shutdown_delay_ms, the leadership transfer and the requests in flight.
  stop_grace_period: 30s

x-node: &node
  <<: *common
  command: [serve, --config, /etc/pygmy/node.toml]
  networks: [cluster]

x-variables: &variables
  PYGMY_CLUSTER_SECRET: ${PYGMY_CLUSTER_SECRET:?set it in .env, see docs/operating/containers.md}
  PYGMY_CLUSTER_JOIN: ${PYGMY_CLUSTER_JOIN:-false}

# A mount, because podman-compose ignores `configs`.
x-config: &config ./node.toml:/etc/pygmy/node.toml:ro
# Without a directory, the archive fails with a warning. In a volume, it would go with the data.
x-archive: &archive ${PYGMY_ARCHIVE:-/dev/null}:/mnt/archive

services:
  node1:
    <<: *node
    environment: { <<: *variables, PYGMY_NODE_NAME: node1 }
    volumes: ["node1:/var/lib/pygmy", *config, *archive]
  node2:
    <<: *node
    environment: { <<: *variables, PYGMY_NODE_NAME: node2 }
    volumes: ["node2:/var/lib/pygmy", *config, *archive]
  node3:
    <<: *node
    environment: { <<: *variables, PYGMY_NODE_NAME: node3 }
    volumes: ["node3:/var/lib/pygmy", *config, *archive]
  facade:
    <<: *common
    command: [facade, --config, /etc/pygmy/facade.toml]
    volumes: ["./facade.toml:/etc/pygmy/facade.toml:ro"]
    networks: [cluster, default]
    ports: ["127.0.0.1:8080:8080"]

networks:
  cluster: { internal: true }
  default: {}

volumes:
  node1:
  node2:
  node3:
