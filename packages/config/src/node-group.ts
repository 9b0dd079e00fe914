/** Checks the configuration of a node group, and derives that of its additional nodes (decision 0079). */
import { join } from 'node:path'
import { additionalNodeName, GROUP_FOLDER, parseNodeName } from '@warren/kernel'
import type { Config } from './config.ts'
import { relativeWatermarkBytes } from './settings/resource-settings.ts'

const MIB = 1024 ** 2
/** With a lower watermark, a node's own size under load raises the memory alarm. */
const WATERMARK_MIB_MIN = 160
const PORT_MAX = 65_535

interface Machine {
  readonly platform?: string
  readonly memoryBytes?: number
}

/** The reasons why the configured group cannot run. */
export function nodeGroupProblems(config: Config, { platform = 'linux', memoryBytes }: Machine): readonly string[] {
  const { nodesPerMachine: count, clusterPort, memoryAbsolute, memoryRelative } = config
  if (count === 1) return []

  const problems: string[] = []
  if (platform !== 'linux')
    problems.push(`only Linux spreads the connections of one port over several processes, and this is ${platform}`)
  if (!config.allowsRamNode)
    problems.push('the additional nodes are ram nodes, but deprecated_features.permit.ram_node_type is false')
  if (!parseNodeName(additionalNodeName(config.nodeName, count)).ok)
    problems.push(`the node name is too long for the suffix -${count}`)

  const addresses = [
    ...config.amqpListeners,
    ...config.tlsListeners,
    ...config.pluginListeners.map((one) => one.address),
  ]
  const ports = addresses.map(({ port }) => port)
  if (ports.includes(0)) problems.push('the nodes share their client ports, so none of these can be 0')

  const lastPort = clusterPort === 0 ? 0 : clusterPort + count - 1
  const httpAddresses = [
    ...(config.httpListeners?.values() ?? []),
    ...(config.metricsListeners?.values() ?? []),
    ...(config.https?.addresses ?? []),
    ...(config.metricsTls?.addresses ?? []),
  ]
  const others = [...ports, config.httpPort, config.metricsPort, ...httpAddresses.map(({ port }) => port)]
  const overlaps = others.some((port) => typeof port === 'number' && port > clusterPort && port <= lastPort)
  if (overlaps || lastPort > PORT_MAX) {
    const reason = overlaps ? 'include the port of another listener' : `exceed ${PORT_MAX}`
    problems.push(`the inter-node ports ${clusterPort} to ${lastPort} ${reason}; choose others with --cluster-port`)
  }

  const watermarkBytes = memoryAbsolute ?? relativeWatermarkBytes(memoryRelative, memoryBytes ?? Number.MAX_VALUE)
  const shareMib = Math.floor(watermarkBytes / count / MIB)
  if (shareMib < WATERMARK_MIB_MIN) {
    problems.push(
      `each node would get ${shareMib} MiB of the memory high watermark, but needs ${WATERMARK_MIB_MIN} MiB; run fewer nodes, or raise vm_memory_high_watermark`,
    )
  }
  return problems.map((problem) => `nodes_per_machine = ${count}: ${problem}`)
}

/** Everything that a machine has only once stays with the first node. */
export function additionalNodeConfig(first: Config, number: number): Config {
  return {
    ...first,
    firstNode: first.nodeName,
    nodeName: additionalNodeName(first.nodeName, number),
    dataDirectory: join(first.dataDirectory, GROUP_FOLDER, String(number)),
    clusterPort: first.clusterPort === 0 ? 0 : first.clusterPort + number - 1,
    amqpSocketPaths: [],
    formation: undefined,
    httpPort: 'none',
    httpListeners: undefined,
    https: undefined,
    metricsPort: 'none',
    metricsListeners: undefined,
    metricsTls: undefined,
    singleSignOn: undefined,
    pluginsFile: undefined,
    ignoredSettings: undefined,
    staticShovels: [],
  }
}
