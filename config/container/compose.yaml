# Three nodes, and a facade on 127.0.0.1:8080. See docs/operating/containers.md.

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
  configs: [{ source: node, target: /etc/pygmy/node.toml }]
  networks: [cluster]

x-secret: &secret
  PYGMY_CLUSTER_SECRET: ${PYGMY_CLUSTER_SECRET:?set it in .env, see docs/operating/containers.md}

services:
  node1:
    <<: *node
    environment: { <<: *secret, PYGMY_NODE_NAME: node1 }
    volumes: ["node1:/var/lib/pygmy"]
  node2:
    <<: *node
    environment: { <<: *secret, PYGMY_NODE_NAME: node2 }
    volumes: ["node2:/var/lib/pygmy"]
  node3:
    <<: *node
    environment: { <<: *secret, PYGMY_NODE_NAME: node3 }
    volumes: ["node3:/var/lib/pygmy"]
  facade:
    <<: *common
    command: [facade, --config, /etc/pygmy/facade.toml]
    configs: [{ source: facade, target: /etc/pygmy/facade.toml }]
    networks: [cluster, default]
    ports: ["127.0.0.1:8080:8080"]

configs:
  node: { file: ./node.toml }
  facade: { file: ./facade.toml }

networks:
  cluster: { internal: true }

volumes:
  node1:
  node2:
  node3:
