# One node, with the entry point, variables, directories, ports and program names of RabbitMQ's image. Run in the clone:
#   docker build -f deploy/container/Dockerfile -t warren .
ARG NODE_IMAGE=node:26-bookworm-slim

FROM ${NODE_IMAGE} AS package
WORKDIR /source
COPY . .
# Without the development tools, this layer is a tenth of the size, and is stored much sooner.
RUN npm ci --no-audit --no-fund && sh deploy/container/assemble.sh /opt/warren && rm -rf node_modules ~/.npm

FROM ${NODE_IMAGE}
# Scripts and health checks for RabbitMQ's images use these programs. rabbitmqadmin needs Python.
RUN apt-get update \
  && apt-get install -y --no-install-recommends ca-certificates gosu netcat-openbsd openssl python3 tzdata wget \
  && rm -rf /var/lib/apt/lists/* \
  && ln -s /usr/sbin/gosu /usr/local/bin/su-exec
# The uid and gid match RabbitMQ's image. Mode 1777 lets the image run as any user. Derived images copy plugins to
# /plugins, where they have no effect.
RUN groupadd --system --gid 999 rabbitmq \
  && useradd --system --uid 999 --gid rabbitmq --home-dir /var/lib/rabbitmq rabbitmq \
  && install -d -m 1777 -o rabbitmq -g rabbitmq /var/lib/rabbitmq /var/log/rabbitmq /etc/rabbitmq /etc/rabbitmq/conf.d \
  && install -d -o rabbitmq -g rabbitmq /opt/rabbitmq /opt/rabbitmq/plugins \
  && ln -s /opt/rabbitmq/plugins /plugins \
  && ln -s /opt/warren/bin /opt/rabbitmq/sbin \
  && ln -s /var/lib/rabbitmq/.erlang.cookie /root/.erlang.cookie
COPY --chown=rabbitmq:rabbitmq deploy/container/rabbitmq/conf.d/10-defaults.conf /etc/rabbitmq/conf.d/
COPY deploy/container/docker-entrypoint.sh /usr/local/bin/
# The init container of Bitnami's chart reads this file first.
COPY deploy/container/bitnami-advice.sh /opt/bitnami/scripts/liblog.sh
COPY --from=package /opt/warren /opt/warren
# `su` and login shells reset PATH, and keep only this directory in it.
RUN ln -s /opt/warren/bin/* /opt/warren/dist/shared/rabbitmqadmin /usr/local/bin/ \
  && chmod 755 /opt/warren/dist/shared/rabbitmqadmin /usr/local/bin/docker-entrypoint.sh
ENV PATH=/opt/warren/bin:$PATH \
  HOME=/var/lib/rabbitmq \
  LANG=C.UTF-8 \
  RABBITMQ_DATA_DIR=/var/lib/rabbitmq \
  RABBITMQ_HOME=/opt/rabbitmq \
  WARREN_VOLUME=/var/lib/rabbitmq \
  WARREN_CONFIG_DIR=/etc/rabbitmq \
  WARREN_COMPILE_CACHE=/tmp/warren-compiled \
  GLIBC_TUNABLES=glibc.malloc.hugetlb=1
VOLUME /var/lib/rabbitmq
# AMQP, the HTTP API and metrics, each with and without TLS, and inter-node traffic.
EXPOSE 5671 5672 15671 15672 15691 15692 25672
# MQTT, streams, Web STOMP, Web MQTT, Web AMQP and STOMP, which are closed until their plugins are enabled.
EXPOSE 1883 5552 15674 15675 15678 61613
# Swarm hides a container from its peers until the check has passed, and replaces it if the check fails after the start
# period. So the check needs no other node, and the start period allows for a long recovery.
HEALTHCHECK --interval=15s --timeout=30s --start-period=1h --retries=3 CMD ["ctl", "--silent", "check_running", "--or-waiting"]
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["rabbitmq-server"]
