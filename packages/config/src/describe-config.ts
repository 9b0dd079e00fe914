/** The effective configuration by key, for `ctl environment`. */
import type { Json } from '@warren/rpc'
import { describePartitionHandling } from './cluster/partition-settings.ts'
import type { Config } from './load-config.ts'
import { describeDeprecatedFeatures } from './settings/limit-settings.ts'
import { showAddress } from './values/address.ts'

/** Keys as in the file where there is one. Passwords are left out. */
export function describeConfig(config: Config): { readonly [key: string]: Json } {
  const described: Record<string, Json> = {
    node_name: config.nodeName,
    data_dir: config.dataDirectory,
    config_files: config.configFiles,
    cookie_file: config.cookieFile,
    listeners: [...config.amqpListeners.map(showAddress), ...config.amqpSocketPaths.map((path) => `unix:${path}:0`)],
    'listeners.ssl': config.tlsListeners.map(showAddress),
    cluster_listener: showAddress({ host: config.clusterHost, port: config.clusterPort }),
    'management.tcp.port': config.httpPort ?? 'default',
    heartbeat: config.heartbeatSeconds,
    frame_max: config.frameMax,
    channel_max: config.channelMax,
    max_message_size: config.messageBytesMax,
    handshake_timeout: config.handshakeTimeoutMs,
    loopback_users: config.loopbackUsers.map((user) =>
      config.privateAddressUsers.includes(user) ? `${user} = private` : user,
    ),
    default_user: config.defaultUser,
    default_vhost: config.defaultVhost,
    'cluster_formation.target_cluster_size_hint': config.targetClusterSize,
    'event_exchange.vhost': config.eventExchangeVhost ?? config.defaultVhost,
    ...describeFailover(config),
    ...describePartitionHandling(config.partitionHandling),
    'cluster_partition_handling.autoheal.salvage': config.salvage,
    queue_master_locator: config.queueMasterLocator,
    default_queue_type: config.defaultQueueType,
    consumer_timeout: config.consumerTimeoutMs ?? 'infinity',
    default_user_tags: config.defaultUserTags,
    default_permissions: [
      config.defaultPermissions.configure,
      config.defaultPermissions.write,
      config.defaultPermissions.read,
    ],
    'vm_memory_high_watermark.relative': config.memoryRelative,
    'disk_free_limit.absolute': config.diskFreeBytesMin,
    message_memory_limit: config.messageMemoryBytes,
    'log.console.level': config.logLevel,
    'log.console.formatter': config.logFormat,
  }
  if (config.memoryAbsolute !== undefined) described['vm_memory_high_watermark.absolute'] = config.memoryAbsolute
  if (config.nodesPerMachine > 1) described['nodes_per_machine'] = config.nodesPerMachine
  if (config.ioThreads !== undefined) described['io_threads'] = config.ioThreads
  if (config.connectionsMax !== undefined) described['connection_max'] = config.connectionsMax
  if (config.channelsPerNodeMax !== undefined) described['channel_max_per_node'] = config.channelsPerNodeMax
  if (config.quorumGroupSize !== undefined) described['quorum_queue.initial_cluster_size'] = config.quorumGroupSize
  if (config.queuesMax !== undefined) described['cluster_queue_limit'] = config.queuesMax
  if (config.exchangesMax !== undefined) described['cluster_exchange_limit'] = config.exchangesMax
  if (config.vhostsMax !== undefined) described['vhost_max'] = config.vhostsMax
  for (const [scope, level] of Object.entries(config.scopeLevels)) described[`log.${scope}.level`] = level
  if (config.tracing !== undefined) described['otlp.endpoint'] = config.tracing.shownAddress
  for (const [setting, listeners] of Map.groupBy(
    config.pluginListeners.filter(({ isNamed }) => isNamed),
    (one) => one.setting,
  ))
    described[setting] = listeners.map(({ address }) => showAddress(address))
  if (config.clusterName !== undefined) described['cluster_name'] = config.clusterName
  Object.assign(described, describeFormation(config), describeInterNodeTls(config), ...describePorts(config))
  Object.assign(described, describeFailureDomains(config), describeLogOutputs(config), describeHttpListeners(config))
  for (const [key, isPermitted] of Object.entries(describeDeprecatedFeatures(config)))
    if (!isPermitted) described[key] = false
  return Object.fromEntries(Object.entries(described).sort(([a], [b]) => (a < b ? -1 : 1)))
}

function describeFailover(config: Config): Record<string, Json> {
  return {
    failover_timeout: config.failoverTimeoutSeconds ?? 'default',
    net_ticktime: config.netTicktimeSeconds,
    unreachable_node_timeout: config.unreachableNodeTimeoutSeconds,
  }
}

function describeHttpListeners({ httpListeners, metricsListeners, https, metricsTls }: Config): Record<string, Json> {
  const described: Record<string, Json> = {}
  for (const [name, one] of httpListeners ?? []) described[`management.listeners.tcp.${name}`] = showAddress(one)
  for (const [name, one] of metricsListeners ?? []) described[`prometheus.listeners.tcp.${name}`] = showAddress(one)
  for (const one of [...(https?.addresses ?? []), ...(metricsTls?.addresses ?? [])])
    if (one.setting.includes('.listeners.')) described[one.setting] = showAddress(one)
  return described
}

function describeLogOutputs(config: Config): Record<string, Json> {
  const described: Record<string, Json> = {}
  for (const output of config.logOutputs) {
    if (output.kind === 'file')
      described[output.scope === undefined ? 'log.file' : `log.${output.scope}.file`] = output.path
    if (output.kind === 'exchange') described['log.exchange'] = true
    if (output.kind === 'syslog') described['log.syslog'] = showAddress(output.server)
  }
  return described
}

function describeFailureDomains(config: Config): Record<string, Json> {
  const { site, zone, machine, rebuildAfterSeconds, isReconciling, targetGroupSize } = config
  const values = {
    cluster_site: site,
    'node.zone': zone,
    'node.machine': machine,
    'replicas.rebuild_after': rebuildAfterSeconds,
    'quorum_queue.continuous_membership_reconciliation.target_group_size': isReconciling ? targetGroupSize : undefined,
  }
  return Object.fromEntries(
    Object.entries(values).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
  )
}

function describeFormation({ formation }: Config): Record<string, Json> {
  if (formation === undefined) return {}
  const { backend, nodes, hostname, nodeType, retryLimit, retryIntervalMs, primarySite } = formation
  return {
    'cluster_formation.peer_discovery_backend': backend,
    ...(primarySite === undefined ? {} : { 'cluster_formation.primary_site': primarySite }),
    ...(backend === 'dns' ? { 'cluster_formation.dns.hostname': hostname } : {}),
    ...(backend === 'dns' ? {} : { 'cluster_formation.classic_config.nodes': nodes }),
    'cluster_formation.node_type': nodeType,
    'cluster_formation.discovery_retry_limit': Number.isFinite(retryLimit) ? retryLimit : 'unlimited',
    'cluster_formation.discovery_retry_interval': retryIntervalMs,
  }
}

function describePorts({ clientTls, https, metricsTls }: Config): readonly Record<string, Json>[] {
  const groups = { ssl_options: clientTls, 'management.ssl': https?.tls, 'prometheus.ssl': metricsTls?.tls }
  return Object.entries(groups).map(([group, tls]) => {
    if (tls === undefined) return {}
    const files = { certfile: tls.certFile, keyfile: tls.keyFile, cacertfile: tls.caCertFile ?? 'none' }
    const rules = {
      verify: tls.asksCertificate ? 'verify_peer' : 'verify_none',
      fail_if_no_peer_cert: tls.needsCertificate,
      depth: tls.depth,
      versions: [tls.minVersion, tls.maxVersion],
      ciphers: tls.ciphers ?? 'default',
    }
    return Object.fromEntries(Object.entries({ ...files, ...rules }).map(([key, value]) => [`${group}.${key}`, value]))
  })
}

function describeInterNodeTls({ interNodeTls, encryptsInterNode }: Config): Record<string, Json> {
  if (interNodeTls === undefined) return { 'cluster.encryption': encryptsInterNode }
  const { caCertFile, certFile, keyFile, checksHost, mode } = interNodeTls
  return {
    'cluster.encryption': encryptsInterNode,
    'cluster.ssl_options.cacertfile': caCertFile,
    'cluster.ssl_options.certfile': certFile,
    'cluster.ssl_options.keyfile': keyFile,
    'cluster.ssl_options.verify': 'verify_peer',
    'cluster.ssl_options.verify_hostname': checksHost,
    ...(mode && { 'cluster.ssl_options.mode': mode }),
  }
}
