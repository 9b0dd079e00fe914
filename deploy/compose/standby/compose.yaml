# A primary and a standby site of one node each, behind HAProxy with AMQP on local port 5672. The consoles are on
# 15672 (east) and 15673 (west). See packages/docs/standby-site.md. Run in the clone:
#   echo "WARREN_COOKIE=$(openssl rand -hex 16)" > deploy/compose/standby/.env
#   docker compose -f deploy/compose/standby/compose.yaml up
name: warren-sites

x-environment: &environment
  # The shared secret of the nodes of both sites. It grants full access to the cluster.
  RABBITMQ_ERLANG_COOKIE: ${WARREN_COOKIE:?set it to a random secret in the file .env beside compose.yaml}
  RABBITMQ_DEFAULT_USER: ${WARREN_USER:-guest}
  RABBITMQ_DEFAULT_PASS: ${WARREN_PASSWORD:-guest}

x-node: &node
  image: warren
  # The image is built from this clone. A registry may have an unrelated image with the same name.
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 2m
  # For `up --wait`. Remove it in a Swarm stack, where peers cannot find a node until its check has passed.
  healthcheck:
    test: [CMD, ctl, --silent, check_running]
    interval: 15s
    timeout: 30s
    start_period: 60s

services:
  east-1:
    <<: *node
    build:
      context: ../../..
      dockerfile: deploy/container/Dockerfile
    hostname: east-1
    environment:
      <<: *environment
      WARREN_SITE: east
    ports:
      - 127.0.0.1:15672:15672
    volumes:
      - ./cluster.conf:/etc/rabbitmq/rabbitmq.conf:ro
      - east-1:/var/lib/rabbitmq

  west-1:
    <<: *node
    hostname: west-1
    environment:
      <<: *environment
      WARREN_SITE: west
    ports:
      - 127.0.0.1:15673:15672
    volumes:
      - ./cluster.conf:/etc/rabbitmq/rabbitmq.conf:ro
      - west-1:/var/lib/rabbitmq

  haproxy:
    image: haproxy:3.0-alpine
    ports:
      - 127.0.0.1:5672:5672
    volumes:
      - ./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro
    restart: unless-stopped

volumes:
  east-1:
  west-1:
