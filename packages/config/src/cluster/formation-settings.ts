/** Peer discovery: how a new node finds its cluster. The keys are those of RabbitMQ's cluster formation. */
import { fail, type NodeName, ok, parseNodeName, withoutPort } from '@warren/kernel'
import { HOST } from '../values/address.ts'
import { type Findings, family, optional, single, type ValuesOf } from '../values/setting.ts'
import { oneOf, type SettingType, wholeNumber } from '../values/setting-type.ts'
import { SITE } from './site-settings.ts'

const BACKENDS = {
  classic_config: 'classic_config',
  classic: 'classic_config',
  config: 'classic_config',
  rabbit_peer_discovery_classic_config: 'classic_config',
  dns: 'dns',
  rabbit_peer_discovery_dns: 'dns',
  k8s: 'k8s',
  kubernetes: 'k8s',
  rabbit_peer_discovery_k8s: 'k8s',
} as const
/** Refused rather than ignored: nodes that cannot discover each other would each form a separate cluster. */
const OTHER_BACKENDS = /^(?:rabbit_peer_discovery_)?(?:aws|consul|etcd)$/
const NODE_TYPES = { disc: 'disc', disk: 'disc', ram: 'ram' } as const

export const PEER: SettingType<NodeName> = {
  right: 'name@host, or name@host:port with its inter-node port',
  example: 'rabbit@node-1',
  parse(text) {
    const name = parseNodeName(text)
    if (!name.ok)
      return fail(name.error.kind === 'invalidHead' ? 'invalid name before the @' : 'invalid host after the @')
    return ok(name.value)
  },
}

const BACKEND: SettingType<'classic_config' | 'dns' | 'k8s'> = {
  ...oneOf(BACKENDS, 'classic_config'),
  parse(text) {
    return OTHER_BACKENDS.test(text)
      ? fail('this backend is not supported, and without it each node would form a cluster of its own')
      : oneOf(BACKENDS, 'classic_config').parse(text)
  },
}

const NUMBER = wholeNumber(1, 1_000_000, 10)
const LIMIT: SettingType<number> = {
  ...NUMBER,
  right: `${NUMBER.right}, or unlimited`,
  parse: (text) => (text === 'unlimited' ? ok(Number.POSITIVE_INFINITY) : NUMBER.parse(text)),
}

export const FORMATION_SETTINGS = {
  formationBackend: single({
    key: 'cluster_formation.peer_discovery_backend',
    type: BACKEND,
    default: 'classic_config' as const,
    text: 'How a new node discovers its peers: from the list in this file, from DNS, or from the ordinal in its own name in a Kubernetes StatefulSet. The node whose name sorts first forms the cluster, and the others wait for it and join. If the cluster already exists, every new node joins it.',
  }),
  formationNodes: family({
    key: 'cluster_formation.classic_config.nodes',
    memberName: 'number',
    type: PEER,
    defaultText: 'none; a new node forms a cluster of its own',
    text: 'The nodes of the cluster: `cluster_formation.classic_config.nodes.1 = rabbit@node-1`. The lists of the nodes may differ, and a node need not list itself. A node on the same machine and with the same user is found by name. For any other node, the port is 25672 unless the name ends in `:port`.',
  }),
  formationHostname: optional({
    key: 'cluster_formation.dns.hostname',
    type: { ...HOST, example: 'warren.example.com' },
    text: "Host name whose A and AAAA records list the nodes. A reverse lookup of each address, in the hosts file and then in DNS, gives the host part of a node name; the part before the @ is the same as in this node's name. An address without a name counts as a peer that does not respond.",
  }),
  formationFirstPod: single({
    key: 'cluster_formation.k8s.ordinal_start',
    type: wholeNumber(0, 1_000_000, 0),
    default: 0,
    text: "Ordinal of the StatefulSet's first pod, which forms the cluster.",
  }),
  formationSeedNode: optional({
    key: 'cluster_formation.k8s.seed_node',
    type: { ...PEER, example: 'rabbit@mq-0.mq-nodes' },
    defaultText: "the StatefulSet's first pod",
    text: 'The only node that may form the cluster. Set it if the pods of several StatefulSets belong to one cluster, or if the node names have no ordinal.',
  }),
  formationNodeType: single({
    key: 'cluster_formation.node_type',
    type: oneOf(NODE_TYPES, 'disc'),
    default: 'disc' as const,
    text: 'The type with which a new node joins. The node that forms the cluster is always a disc node.',
  }),
  formationSite: optional({
    key: 'cluster_formation.primary_site',
    type: SITE,
    defaultText: 'none; the site `default` if the peers have one, or else their only site',
    text: 'The site in which a new cluster is formed, if the peers belong to two sites. The nodes of the other site wait for it, and join as standby nodes. Without this key, a node with a `cluster_site` forms a cluster only when all of its peers respond and have the same site.',
  }),
  targetSizeHint: optional({
    key: 'cluster_formation.target_cluster_size_hint',
    type: wholeNumber(1, 1_000_000, 3),
    text: 'The number of nodes that the cluster is expected to have, for the health check `reached-target-cluster-size`. With the `k8s` backend, the first pod waits for that many pods to respond before it forms a cluster, or for two without this key. With the value 1, a first node serves clients although none of its peers has responded. Until that many nodes have joined a new cluster, `load_definitions` postpones queues and bindings, so that quorum queues and streams get all their replicas, and the node accepts no clients.',
  }),
  discoveryRetryLimit: single({
    key: 'cluster_formation.discovery_retry_limit',
    type: LIMIT,
    default: 10,
    text: 'Number of times the first node tries to reach its peers before it forms the cluster without those that do not respond. If none responds, it refuses clients until one has joined. With `unlimited` it waits for all of them, so a first node that lost its disk never forms a second cluster.',
  }),
  discoveryRetryIntervalMs: single({
    key: 'cluster_formation.discovery_retry_interval',
    type: wholeNumber(1, 3_600_000, 500),
    default: 500,
    unit: 'milliseconds',
    text: 'Time between attempts to discover peers or to join.',
  }),
}

/** The peer discovery of a new node. Without one, the node forms a cluster of its own. */
export interface FormationConfig {
  readonly backend: 'classic_config' | 'dns'
  /** As written, possibly with a port. */
  readonly nodes: readonly NodeName[]
  /** The node that forms the cluster. Absent: the name that sorts first. */
  readonly founder?: NodeName
  /** The only site whose nodes may form the cluster. */
  readonly primarySite?: string
  /** Nodes that may not exist. The founder asks them for a cluster, but does not wait for them. */
  readonly possibleNodes?: readonly NodeName[]
  /** The configured `target_cluster_size_hint`. */
  readonly targetSize?: number
  /** For the `dns` backend. */
  readonly hostname: string
  readonly nodeType: 'disc' | 'ram'
  readonly retryLimit: number
  readonly retryIntervalMs: number
}

type FormationValues = ValuesOf<typeof FORMATION_SETTINGS>

export function formationOf(
  values: FormationValues,
  self: NodeName,
  { problems, warnings }: Findings,
): FormationConfig | undefined {
  const { formationBackend, formationNodes, formationHostname: hostname = '' } = values
  if (formationBackend === 'dns' && hostname === '') {
    problems.push('cluster_formation.peer_discovery_backend = dns needs cluster_formation.dns.hostname')
  }
  const keys = [
    ['classic_config', 'nodes', (formationNodes?.size ?? 0) > 0],
    ['dns', 'hostname', hostname !== ''],
    ['k8s', 'seed_node', values.formationSeedNode !== undefined],
  ] as const
  for (const [owner, key, isSet] of keys) {
    if (isSet && owner !== formationBackend)
      warnings.push(`cluster_formation.${owner}.${key} needs cluster_formation.peer_discovery_backend = ${owner}`)
  }

  const pods = formationBackend === 'k8s' ? kubernetesPeers(self, values) : undefined
  const backend = formationBackend === 'dns' ? 'dns' : 'classic_config'
  const nodes = pods?.nodes ?? (formationBackend === 'k8s' ? [] : [...new Set(formationNodes?.values() ?? [])])
  if (backend === 'classic_config' && nodes.length === 0) return undefined
  const { formationNodeType: nodeType, discoveryRetryLimit: retryLimit, discoveryRetryIntervalMs } = values
  return Object.freeze({
    ...pods,
    ...(values.formationSite === undefined ? {} : { primarySite: values.formationSite }),
    ...(values.targetSizeHint === undefined ? {} : { targetSize: values.targetSizeHint }),
    backend,
    hostname,
    nodeType,
    retryLimit,
    retryIntervalMs: discoveryRetryIntervalMs,
    nodes: Object.freeze(nodes),
  })
}

/**
 * Explains why a node without a `FormationConfig` must not form a cluster: it is meant to have peers, and cannot find
 * them. Undefined for a node that is meant to be alone.
 */
export function formationRefusalOf(values: FormationValues, self: NodeName): string | undefined {
  if (values.formationBackend !== 'k8s' || values.targetSizeHint === 1) return undefined
  if (kubernetesPeers(self, values) !== undefined) return undefined
  return (
    `the k8s peer discovery cannot find the peers of ${self}, because that name has no StatefulSet ordinal. ` +
    'Set RABBITMQ_NODENAME=rabbit@$(POD_NAME).HEADLESS_SERVICE, or cluster_formation.k8s.seed_node. ' +
    'For a single node, set cluster_formation.target_cluster_size_hint = 1'
  )
}

type Pods = Pick<FormationConfig, 'nodes' | 'founder' | 'possibleNodes'>

/** A pod also asks the pods of its own StatefulSet, because the seed node may have been retired. */
function kubernetesPeers(self: NodeName, values: FormationValues): Pods | undefined {
  const { formationSeedNode: seed } = values
  const pods = statefulSetPeers(self, values)
  if (seed === undefined) return pods

  const founder = withoutPort(seed)
  const siblings = pods?.nodes.filter((name) => name !== founder) ?? []
  if (founder !== self) return { founder, nodes: [seed, ...siblings] }
  // The target size may count the pods of other StatefulSets, so the seed node cannot wait for that many siblings.
  return { founder, nodes: [seed], possibleNodes: [...siblings, ...(pods?.possibleNodes ?? [])] }
}

const NUMBERED = /^([^@]+@[^.]*-)(\d+)(.*)$/

/** Without a target size, the first pod waits only for the second. */
const ASSUMED_PODS = 2
/** A StatefulSet can outgrow its target size, so the first pod also asks these pods. Few clusters are larger. */
const ASKED_PODS_MIN = 9
/** Limits the connections of one attempt. */
const ASKED_PODS_MAX = 100

/**
 * The peers that a new pod of a Kubernetes StatefulSet contacts, without the Kubernetes API, as in RabbitMQ 4.1.
 * Returns undefined if the node name has no ordinal.
 */
function statefulSetPeers(
  self: NodeName,
  { formationFirstPod: first, targetSizeHint = ASSUMED_PODS }: FormationValues,
): Pods | undefined {
  const [, head = '', number, tail = ''] = NUMBERED.exec(self) ?? []
  if (number === undefined) return undefined

  const pod = (index: number) => `${head}${first + index}${tail}` as NodeName // As valid as `self`.
  const expected = Math.min(targetSizeHint, ASKED_PODS_MAX)
  const pods = Array.from({ length: Math.max(expected, ASKED_PODS_MIN) }, (_, index) => pod(index))
  return { founder: pod(0), nodes: pods.slice(0, expected), possibleNodes: Object.freeze(pods.slice(expected)) }
}
