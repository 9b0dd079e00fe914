# Three nodes behind HAProxy, with AMQP on local port 5672 and the HTTP API on 15672. Run in the clone:
#   echo "WARREN_COOKIE=$(openssl rand -hex 16)" > deploy/compose/.env
#   docker compose -f deploy/compose/compose.yaml up
name: warren

x-node: &node
  image: warren
  # The image is built from this clone. A registry may have an unrelated image with the same name.
  pull_policy: never
  environment:
    # The shared secret of the nodes. It grants full access to the cluster.
    RABBITMQ_ERLANG_COOKIE: ${WARREN_COOKIE:?set it to a random secret in the file .env beside compose.yaml}
    RABBITMQ_DEFAULT_USER: ${WARREN_USER:-guest}
    RABBITMQ_DEFAULT_PASS: ${WARREN_PASSWORD:-guest}
  restart: unless-stopped
  # A stopping node first transfers its queue leaders.
  stop_grace_period: 2m
  # For `up --wait`. Remove it in a Swarm stack, where peers cannot find a node until its check has passed.
  healthcheck:
    test: [CMD, ctl, --silent, check_running]
    interval: 15s
    timeout: 30s
    start_period: 60s

services:
  node-1:
    <<: *node
    build:
      context: ../..
      dockerfile: deploy/container/Dockerfile
    hostname: node-1
    volumes:
      - ./cluster.conf:/etc/rabbitmq/rabbitmq.conf:ro
      - node-1:/var/lib/rabbitmq

  node-2:
    <<: *node
    hostname: node-2
    volumes:
      - ./cluster.conf:/etc/rabbitmq/rabbitmq.conf:ro
      - node-2:/var/lib/rabbitmq

  node-3:
    <<: *node
    hostname: node-3
    volumes:
      - ./cluster.conf:/etc/rabbitmq/rabbitmq.conf:ro
      - node-3:/var/lib/rabbitmq

  haproxy:
    image: haproxy:3.0-alpine
    ports:
      - 127.0.0.1:5672:5672
      - 127.0.0.1:15672:15672
    volumes:
      - ./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro
    restart: unless-stopped

volumes:
  node-1:
  node-2:
  node-3:
