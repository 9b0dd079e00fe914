/** The default address of the Prometheus endpoint, which names vhosts and queues and needs no authentication. */
import type { Address } from '../values/address.ts'
import type { FamilyValue } from '../values/setting.ts'

const LOOPBACK = '127.0.0.1'
const PLUGIN = 'rabbitmq_prometheus'

interface MetricsValues {
  readonly metricsHost: string | undefined
  readonly metricsPort: number | 'none' | undefined
  readonly metricsTlsPort: number | undefined
  readonly metricsListeners: FamilyValue<Address>
  readonly metricsTlsListeners: FamilyValue<Address>
  readonly metricsRequireLogin: boolean
}

interface MetricsDependencies {
  readonly plugins: readonly string[]
  /** RabbitMQ's image enables the plugin, and the operator decides which ports of a container are published. */
  readonly isImage: boolean
}

/** Undefined means all interfaces. Adds a notice if an open port is limited to loopback. */
export function metricsHostOf(
  values: MetricsValues,
  dependencies: MetricsDependencies,
  notices: string[],
): string | undefined {
  const { metricsHost, metricsPort, metricsTlsPort, metricsTlsListeners } = values
  if (metricsHost !== undefined || isPublic(values, dependencies)) return metricsHost
  const hasTls = metricsTlsPort !== undefined || (metricsTlsListeners?.size ?? 0) > 0
  const isOpen = metricsPort === undefined ? !hasTls : metricsPort !== 'none'
  if (isOpen)
    notices.push(
      `the metrics port listens only on ${LOOPBACK}. To scrape it from another machine, set prometheus.tcp.ip, or enable the plugin ${PLUGIN}`,
    )
  return LOOPBACK
}

/** An additional listener without an address has the same default as the first one. */
export function metricsListenersOf(values: MetricsValues, dependencies: MetricsDependencies): FamilyValue<Address> {
  const { metricsListeners: listeners } = values
  if (listeners === undefined || isPublic(values, dependencies)) return listeners
  return new Map([...listeners].map(([name, { host = LOOPBACK, port }]) => [name, { host, port }]))
}

function isPublic({ metricsRequireLogin }: MetricsValues, { plugins, isImage }: MetricsDependencies): boolean {
  return metricsRequireLogin || isImage || plugins.includes(PLUGIN)
}
