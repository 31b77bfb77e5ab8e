# Three nodes and Prometheus on one machine. docs/containers.md shows how to write the
# secrets to docker/.env. For the first start, from the top folder of the repository:
#
#     FIRN_BOOTSTRAP=true docker compose -f docker/compose.yaml up --detach --wait
#
# Then run the command again without FIRN_BOOTSTRAP.
name: firn

x-node: &node
  image: ${FIRN_IMAGE:-firn}
  build:
    context: ..
    dockerfile: docker/Dockerfile
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Running transfers get time to complete, as http.drain_timeout says.
  stop_grace_period: 60s
  environment: &settings
    FIRN_CLUSTER_JOIN: ${FIRN_INVITATION:-}
    # For an existing deployment with a shared secret instead of an invitation.
    FIRN_CLUSTER_SECRET: ${FIRN_CLUSTER_SECRET:-}
    # For each node. Without a quota, cached uploads fill the disk that the volumes share.
    FIRN_STORE_QUOTA: ${FIRN_STORE_QUOTA:-}
    # All nodes have this name, and each dials the others.
    FIRN_DISCOVERY_STATIC: firn:8421
    FIRN_DISCOVERY_LAN_ENABLED: "false"
    # HTTP without TLS and tokens, for the containers of this file, and for this machine
    # by the ports below. docs/containers.md has the way for other machines.
    FIRN_HTTP_LISTEN: 0.0.0.0:8420
    FIRN_HTTP_INSECURE: "true"
  networks:
    default:
      aliases: [firn]

services:
  firn1:
    <<: *node
    hostname: firn1
    # Only one node may have the founder secret.
    environment:
      <<: *settings
      FIRN_CLUSTER_FOUNDER: ${FIRN_FOUNDER:-}
      FIRN_CLUSTER_BOOTSTRAP: ${FIRN_BOOTSTRAP:-false}
    ports: ["127.0.0.1:8420:8420"]
    volumes: ["firn1:/var/lib/firn"]
  firn2:
    <<: *node
    hostname: firn2
    ports: ["127.0.0.1:8520:8420"]
    volumes: ["firn2:/var/lib/firn"]
  firn3:
    <<: *node
    hostname: firn3
    ports: ["127.0.0.1:8620:8420"]
    volumes: ["firn3:/var/lib/firn"]

  prometheus:
    image: ${PROMETHEUS_IMAGE:-docker.io/prom/prometheus}
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - prometheus:/prometheus

volumes:
  firn1:
  firn2:
  firn3:
  prometheus:
