# One node, with the variables, volume, ports, directories and program names of RabbitMQ's image. Run in the clone:
#   docker build -f deploy/container/Dockerfile -t warren .
ARG NODE_IMAGE=node:24-bookworm-slim

FROM ${NODE_IMAGE} AS package
WORKDIR /source
COPY . .
RUN npm ci --no-audit --no-fund && sh deploy/container/assemble.sh /opt/warren

FROM ${NODE_IMAGE}
# The uid and gid match RabbitMQ's image, so that its volumes can be reused. Mode 1777 lets the image run as any user.
RUN groupadd --system --gid 999 rabbitmq \
  && useradd --system --uid 999 --gid rabbitmq --home-dir /var/lib/rabbitmq --shell /usr/sbin/nologin rabbitmq \
  && install -d -m 1777 -o rabbitmq -g rabbitmq /var/lib/rabbitmq
COPY deploy/container/rabbitmq /etc/rabbitmq
COPY --from=package /opt/warren /opt/warren
ENV PATH=/opt/warren/bin:$PATH \
  HOME=/var/lib/rabbitmq \
  WARREN_DATA_DIR=/var/lib/rabbitmq/warren \
  RABBITMQ_CONFIG_FILE=/etc/rabbitmq/rabbitmq.conf \
  NODE_COMPILE_CACHE=/tmp/warren-compiled \
  GLIBC_TUNABLES=glibc.malloc.hugetlb=1
USER rabbitmq
VOLUME /var/lib/rabbitmq
# AMQP, HTTP API, metrics, inter-node traffic.
EXPOSE 5672 15672 15692 25672
# MQTT, streams, Web STOMP, Web MQTT, Web AMQP and STOMP, which are closed until their plugins are enabled.
EXPOSE 1883 5552 15674 15675 15678 61613
HEALTHCHECK --interval=15s --timeout=10s --start-period=60s --retries=3 CMD ["ctl", "--silent", "check_running"]
CMD ["rabbitmq-server"]
