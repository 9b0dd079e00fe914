/** Limits on connections, channels and declarations. Limits for one virtual host or user are set by command. */
import { family, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, strict, wholeNumber, withWords } from '../values/setting-type.ts'

const COUNT_MAX = 1e9

function limit(key: string, example: number, text: string) {
  const type = withWords(wholeNumber(0, COUNT_MAX, example), { infinity: undefined })
  return optional({ key, type, defaultText: 'no limit', text })
}

const allowed = (key: string, text: string) => single({ key, type: BOOLEAN, default: true, text })
const CHECKED =
  'A request is checked against the value of the node that receives it, so set the same value on all nodes.'

const DECLARATION_LIMIT_SETTINGS = {
  vhostsMax: limit('vhost_max', 100, `Maximum number of virtual hosts in the cluster. ${CHECKED}`),
  queuesMax: limit('cluster_queue_limit', 10_000, `Maximum number of queues in the cluster. ${CHECKED}`),
  exchangesMax: limit(
    'cluster_exchange_limit',
    1000,
    `Maximum number of exchanges in the cluster, including the predeclared ones. ${CHECKED}`,
  ),
  parametersMax: family({
    key: 'runtime_parameters.limits',
    memberName: 'component',
    type: strict(wholeNumber(0, Number.MAX_SAFE_INTEGER, 10)),
    defaultText: 'no limit',
    text: `Maximum number of runtime parameters of one component: \`runtime_parameters.limits.shovel = 10\`. ${CHECKED}`,
  }),
  allowsClassicQueues: allowed(
    'queue_types.classic.enabled',
    'Whether new classic queues can be declared through this node.',
  ),
  allowsQuorumQueues: allowed(
    'queue_types.quorum.enabled',
    'Whether new quorum queues can be declared through this node.',
  ),
  allowsStreams: allowed('queue_types.stream.enabled', 'Whether new streams can be declared through this node.'),
  allowsTransientQueues: allowed(
    'deprecated_features.permit.transient_nonexcl_queues',
    'Whether new queues that are neither durable nor exclusive can be declared through this node.',
  ),
  allowsMirroringPolicies: allowed(
    'deprecated_features.permit.classic_queue_mirroring',
    'Whether policies with `ha-mode` can be set through this node. Existing policies stay in effect.',
  ),
  allowsMasterLocator: allowed(
    'deprecated_features.permit.queue_master_locator',
    'Whether new queues and policies can have `x-queue-master-locator` or `queue-master-locator`, through this node.',
  ),
  allowsLocalRandomExchanges: allowed(
    'exchange_types.local_random.enabled',
    'Whether new `x-local-random` exchanges can be declared through this node.',
  ),
}

export const LIMIT_SETTINGS = {
  connectionsMax: {
    ...limit(
      'connection_max',
      5000,
      'Maximum number of client connections on this node. Further connections are closed at once.',
    ),
    aliases: ['max_connections', 'ranch_connection_max'],
    defaultText: "as many as the process's open file limit allows",
  },
  unauthenticatedMax: single({
    key: 'connections_without_login_max',
    type: wholeNumber(10, 1e6, 10_000),
    default: 10_000,
    text: 'Maximum number of unauthenticated connections on all client listeners. Further connections are closed at once.',
  }),
  unauthenticatedPerAddressMax: single({
    key: 'connections_without_login_per_address_max',
    type: wholeNumber(1, 1e6, 2_000),
    default: 2_000,
    text: "Maximum number of unauthenticated connections from one address. Behind a load balancer, all clients share the balancer's address unless `proxy_protocol` is on or, for WebSocket, `trusted_proxies` lists it.",
  }),
  channelsPerNodeMax: limit(
    'channel_max_per_node',
    10_000,
    'Maximum number of channels on this node. A connection that opens one more is closed with reply code 530.',
  ),
  consumersPerChannelMax: limit(
    'consumer_max_per_channel',
    100,
    'Maximum number of consumers on one channel. A connection that starts one more is closed with reply code 530.',
  ),
  quorumGroupSize: optional({
    key: 'quorum_queue.initial_cluster_size',
    type: wholeNumber(1, COUNT_MAX, 5),
    defaultText: '3',
    text: 'The number of replicas of a new quorum queue without `x-quorum-initial-group-size`, if it is declared through this node.',
  }),
  defaultPrefetch: single({
    key: 'default_consumer_prefetch.count',
    type: wholeNumber(0, 65_535, 250),
    default: 0,
    text: 'Prefetch count on a channel that has not called `basic.qos`; 0 means no limit. In `advanced.config`: `{default_consumer_prefetch, {false, 250}}`.',
  }),
  isDefaultPrefetchGlobal: single({
    key: 'default_consumer_prefetch.global',
    type: BOOLEAN,
    default: false,
    text: 'Whether the default prefetch count applies to the whole channel rather than to each consumer.',
  }),
  relaxesQuorumRedeclaration: single({
    key: 'quorum_queue.property_equivalence.relaxed_checks_on_redeclaration',
    type: BOOLEAN,
    default: false,
    text: 'Whether an AMQP or STOMP client may declare an existing quorum queue as a classic queue. Only its dead-lettering, TTLs, length limits and single active consumer must then match.',
  }),
  allowsGlobalQos: allowed(
    'deprecated_features.permit.global_qos',
    'Whether a prefetch limit can apply to a whole channel. If not, a global limit applies to each consumer.',
  ),
  allowsRamNode: allowed(
    'deprecated_features.permit.ram_node_type',
    'Whether this node can become a ram node. If not, it joins a cluster as a disc node.',
  ),
  allowsAddressesV1: allowed(
    'deprecated_features.permit.amqp_address_v1',
    'Whether AMQP 1.0 clients can use addresses other than `/queues/...` and `/exchanges/...`, such as JMS names.',
  ),
  allowsUndescribedFilters: allowed(
    'deprecated_features.permit.amqp_filter_set_bug',
    'Whether the stream filters of AMQP 1.0 clients can lack their descriptors. If not, such filters are ignored.',
  ),
  ...DECLARATION_LIMIT_SETTINGS,
}

/** Whether each of RabbitMQ's deprecated features is permitted, by its configuration key. */
export function describeDeprecatedFeatures(values: DeclarationLimits): Record<string, boolean> {
  const all: Readonly<Record<string, unknown>> = values
  const settings = Object.entries(LIMIT_SETTINGS).filter(([, { key }]) => key?.startsWith('deprecated_features.'))
  return Object.fromEntries(settings.map(([name, { key }]) => [key, all[name] === true]))
}

export type DeclarationLimits = ValuesOf<typeof DECLARATION_LIMIT_SETTINGS>
