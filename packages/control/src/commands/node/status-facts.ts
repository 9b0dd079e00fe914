/** The value of `status`, with the field names of RabbitMQ's JSON output. */
import { BUILT_IN_PLUGINS } from '@warren/config/plugins'
import type { ListenerSnapshot, NodeSnapshot } from '@warren/operations'
import type { Json } from '@warren/rpc'

export interface ClusterFacts {
  readonly queues: number
  readonly vhosts: number
  readonly isUnderMaintenance: boolean
  /** Advice for the operator while there is no metadata quorum. */
  readonly quorumAdvice: string | undefined
}

export function statusFacts(snapshot: NodeSnapshot, totals: ClusterFacts): Json {
  const { fileDescriptors, memory } = snapshot
  const warnings = quorumLossWarnings(totals.quorumAdvice)
  return {
    active_plugins: BUILT_IN_PLUGINS.map(({ name }) => name),
    alarms: snapshot.alarms.map((alarm) => alarmFact(alarm, snapshot.name)),
    config_files: snapshot.configFiles,
    data_directory: snapshot.dataDirectory,
    disk_free: snapshot.diskFreeBytes,
    disk_free_limit: snapshot.diskFreeLimitBytes,
    event_loop: {
      max_delay_ms: Math.max(0, ...snapshot.loopDelayMsBySecond),
      max_delay_ms_by_second: [...snapshot.loopDelayMsBySecond],
      max_delay_cpu_ms_by_second: [...snapshot.loopDelayCpuMsBySecond],
    },
    file_descriptors: {
      sockets_limit: fileDescriptors.socketsLimit,
      sockets_used: fileDescriptors.sockets,
      total_limit: fileDescriptors.totalLimit,
      total_used: fileDescriptors.total,
    },
    is_under_maintenance: totals.isUnderMaintenance,
    listeners: snapshot.listeners.map((listener) => listenerFact(listener, snapshot.name)),
    log_files: snapshot.logFiles,
    memory: { ...Object.fromEntries(memory.parts), strategy: 'rss', total: { rss: memory.totalBytes } },
    net_ticktime: snapshot.netTicktimeSeconds,
    node_name: snapshot.name,
    os: snapshot.operatingSystem,
    pid: snapshot.osProcessId,
    product_name: 'Warren',
    product_version: snapshot.version,
    rabbitmq_version: snapshot.rabbitmqVersion,
    runtime_version: snapshot.runtimeVersion,
    totals: {
      connection_count: snapshot.connectionCount,
      queue_count: totals.queues,
      virtual_host_count: totals.vhosts,
    },
    uptime: snapshot.uptimeSeconds,
    vm_memory_high_watermark_limit: snapshot.memoryLimitBytes,
    ...(warnings.length > 0 ? { warnings } : {}),
  }
}

export function quorumLossWarnings(quorumAdvice: string | undefined): readonly string[] {
  return quorumAdvice === undefined ? [] : [`no metadata quorum: ${quorumAdvice}`]
}

export function alarmFact(alarm: string, node: string): Json {
  return { node, resource: alarm }
}

export function listenerFact(listener: ListenerSnapshot, node: string): Json {
  return {
    interface: listener.interface,
    node,
    port: listener.port,
    protocol: listener.protocol,
    purpose: listener.purpose,
  }
}
