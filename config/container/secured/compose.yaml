# Three nodes, and a facade on 127.0.0.1:8080, with TLS and tokens. Each volume must be set up once,
# see docs/operating/containers.md.

name: pygmy-secured

x-common: &common
  image: ${PYGMY_IMAGE:-localhost/pygmy}
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Covers shutdown_delay_ms, the leadership transfer and the requests in flight.
  stop_grace_period: 30s
  # The health check and all other commands find the address and the credentials there.
  environment: { PYGMY_DIR: /var/lib/pygmy }

x-node: &node
  <<: *common
  command: [serve, --config, /var/lib/pygmy/node.toml]

# Without a directory, the archive fails with a warning. In a volume, it would go with the data.
x-archive: &archive ${PYGMY_ARCHIVE:-/dev/null}:/mnt/archive

services:
  node1:
    <<: *node
    volumes: ["node1:/var/lib/pygmy", *archive]
  node2:
    <<: *node
    volumes: ["node2:/var/lib/pygmy", *archive]
  node3:
    <<: *node
    volumes: ["node3:/var/lib/pygmy", *archive]
  facade:
    <<: *common
    command: [facade, --config, /var/lib/pygmy/facade.toml]
    volumes: ["facade:/var/lib/pygmy"]
    ports: ["127.0.0.1:8080:8080"]

volumes:
  node1:
  node2:
  node3:
  facade:
