/** The info metrics, whose labels dashboards join with all other series. */
import type { AppControl, NodeControl } from '@warren/operations'
import { familyLines, type Labels, labelText, type Metric } from './exposition.ts'

/** The scraped path. Dashboards select one by this label. */
export type MetricsEndpoint = 'aggregated' | 'per-object' | 'detailed'

const BUILD = { name: 'build_info', type: 'untyped', help: 'Versions of the node' } as const
const IDENTITY = { name: 'identity_info', type: 'untyped', help: 'Identity of node and cluster' } as const

export function* identityLines(
  prefix: string,
  node: NodeControl,
  { app, endpoint }: { readonly app: AppControl; readonly endpoint: MetricsEndpoint },
): Iterable<string> {
  const { rabbitmqVersion, version, runtimeVersion } = node.snapshot()
  yield* one(prefix, BUILD, {
    rabbitmq_version: rabbitmqVersion,
    prometheus_plugin_version: rabbitmqVersion,
    prometheus_client_version: version,
    erlang_version: runtimeVersion,
  })
  yield* one(prefix, IDENTITY, {
    rabbitmq_node: node.name,
    rabbitmq_cluster: app.metadata.clusterName,
    rabbitmq_endpoint: endpoint,
    // The oldest member identifies the cluster.
    rabbitmq_cluster_permanent_id: `rabbitmq-cluster-id-${[...app.metadata.members()][0]?.id ?? ''}`,
  })
}

function one(prefix: string, metric: Omit<Metric<never>, 'value'>, labels: Labels): Iterable<string> {
  return familyLines(prefix, metric, [{ labels: labelText(labels), value: 1 }])
}
