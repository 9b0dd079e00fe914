/** The default address of the Prometheus endpoint, which names vhosts and queues and needs no authentication. */

const LOOPBACK = '127.0.0.1'
const PLUGIN = 'rabbitmq_prometheus'

interface MetricsValues {
  readonly metricsHost: string | undefined
  readonly metricsPort: number | 'none' | undefined
  readonly metricsTlsPort: number | undefined
  readonly metricsRequireLogin: boolean
}

interface MetricsDependencies {
  readonly plugins: readonly string[]
  /** RabbitMQ's image enables the plugin, and the operator decides which ports of a container are published. */
  readonly isImage: boolean
}

/** Undefined means all interfaces. Adds a notice if an open port is limited to loopback. */
export function metricsHostOf(
  { metricsHost, metricsPort, metricsTlsPort, metricsRequireLogin }: MetricsValues,
  { plugins, isImage }: MetricsDependencies,
  notices: string[],
): string | undefined {
  if (metricsHost !== undefined || metricsRequireLogin || isImage || plugins.includes(PLUGIN)) return metricsHost
  const isOpen = metricsPort === undefined ? metricsTlsPort === undefined : metricsPort !== 'none'
  if (isOpen)
    notices.push(
      `the metrics port listens only on ${LOOPBACK}. To scrape it from another machine, set prometheus.tcp.ip, or enable the plugin ${PLUGIN}`,
    )
  return LOOPBACK
}
