// The rows of the `messages` benchmark.

/** The queue's replicas: one, `ha-mode: exactly` 2, `ha-mode: all`, or a quorum queue on all nodes. */
export type Replicas = 1 | 2 | 'all' | 'quorum'

/** The node that a failover row kills: it leads the queue and the metadata, only the queue, or neither. */
export type Victim = 'leaderOfBoth' | 'queueLeader' | 'follower'

export interface Scenario {
  readonly name: string
  readonly text: string
  readonly nodes: 1 | 3
  readonly durable: boolean
  readonly replicas: Replicas
  /** Options of warren-perf, or a workload that it does not offer. */
  readonly load: readonly string[] | 'connections' | { readonly kills: Victim }
  /** Options of a second warren-perf, which runs beside the measured one. */
  readonly neighbour?: readonly string[]
  /** The messages have only a delivery mode. In all other rows, warren-perf gives them the usual properties. */
  readonly hasBareMessages?: true
  /** Publishes on the node of the queue's leader instead of on another node. */
  readonly isPublishedToLeader?: true
  /** Connects with frames that were encoded in advance, instead of with amqplib. */
  readonly isBareClient?: true
  /** warren-perf declares this many durable queues, and its clients use all nodes. */
  readonly queueCount?: number
  /** Replaces the default for a row in which a broker needs longer to reach its steady rate. */
  readonly warmUpSeconds?: number
  /** The figure that is compared. A higher rate or a shorter time is better. */
  readonly figure: 'rate' | 'confirmP50Ms' | 'confirmP99Ms' | 'longestGapMs'
}

/** RabbitMQ 4 has no mirrored queues. */
export function isMirrored({ replicas }: Scenario): boolean {
  return replicas === 2 || replicas === 'all'
}

const CONFIRMED = ['--persistent', '--confirm', '1000', '--prefetch', '1000']
const SMALL_CLIENTS = smallClients(200)
const STEADY = [...CONFIRMED, '--rate', '2000']

/** The rows that `--cloud` runs by default: pipelined clients, and clients that wait for each confirm. */
export const CLOUD_ROWS: readonly string[] = [
  'persistent',
  'latency',
  'quorum',
  'quorum-latency',
  'quorum-latency-at-leader',
  'small-clients-20',
]

function smallClients(pairs: number): readonly string[] {
  return ['--persistent', '--confirm=1', '--prefetch=1', `--publishers=${pairs}`, `--consumers=${pairs}`]
}

/** The p99 confirm latency of 200 small transient messages a second, beside the load of `neighbour`. */
function quietBeside(name: string, text: string, neighbour?: readonly string[]): Scenario {
  return {
    name: `quiet-${name}`,
    text: `one node, a quiet client's p99 confirm latency beside ${text}`,
    nodes: 1,
    durable: false,
    replicas: 1,
    figure: 'confirmP99Ms',
    load: ['--size', '100', '--confirm', '1', '--rate', '200'],
    warmUpSeconds: 4,
    ...(neighbour && { neighbour }),
  }
}

/** Each queue has a consumer with a connection of its own. */
function fanout(queues: number): readonly string[] {
  const targets = [`--queues=${queues}`, `--consumers=${queues}`, '--exchange=neighbour', '--exchange-type=fanout']
  // At most 20,000 unconfirmed copies: with ten times as many, RabbitMQ stops accepting connections.
  return [...targets, '--size=100', `--confirm=${20_000 / queues}`, '--auto-ack']
}

export const SCENARIOS: readonly Scenario[] = [
  {
    name: 'transient',
    text: 'one node, transient, auto-ack, 1 KiB',
    nodes: 1,
    durable: false,
    replicas: 1,
    figure: 'rate',
    load: ['--auto-ack'],
  },
  {
    name: 'transient-bare',
    text: 'as transient, but without properties',
    nodes: 1,
    durable: false,
    replicas: 1,
    figure: 'rate',
    load: ['--auto-ack'],
    hasBareMessages: true,
  },
  {
    name: 'transient-100b',
    text: 'one node, transient, auto-ack, 100 B',
    nodes: 1,
    durable: false,
    replicas: 1,
    figure: 'rate',
    load: ['--size', '100', '--auto-ack'],
  },
  {
    name: 'persistent',
    text: 'one node, persistent, confirms (window 1000), manual acks, 1 KiB',
    nodes: 1,
    durable: true,
    replicas: 1,
    figure: 'rate',
    load: CONFIRMED,
  },
  {
    name: 'small-clients-classic',
    text: 'one node, 200 classic queues, each with a publisher that awaits every confirm and a consumer with prefetch 1',
    nodes: 1,
    durable: true,
    replicas: 1,
    figure: 'rate',
    load: SMALL_CLIENTS,
    queueCount: 200,
  },
  {
    name: 'latency',
    text: 'one node, persistent, one unconfirmed message at a time: confirm latency',
    nodes: 1,
    durable: true,
    replicas: 1,
    figure: 'confirmP50Ms',
    load: ['--persistent', '--confirm', '1'],
  },
  {
    name: 'steady',
    text: 'one node, classic queue, 2,000 persistent messages a second: p99 confirm latency',
    nodes: 1,
    durable: true,
    replicas: 1,
    figure: 'confirmP99Ms',
    load: STEADY,
  },
  {
    name: 'steady-quorum',
    text: 'as steady, but with a quorum queue, which RabbitMQ also syncs before it confirms',
    nodes: 1,
    durable: true,
    replicas: 'quorum',
    figure: 'confirmP99Ms',
    load: STEADY,
  },
  {
    name: '64k',
    text: 'one node, transient, confirms (window 200), 64 KiB',
    nodes: 1,
    durable: false,
    replicas: 1,
    figure: 'rate',
    load: ['--size', '65536', '--confirm', '200', '--prefetch', '200'],
  },
  {
    name: '1m',
    text: 'one node, transient, confirms (window 20), 1 MiB',
    nodes: 1,
    durable: false,
    replicas: 1,
    figure: 'rate',
    load: ['--size', '1048576', '--confirm', '20', '--prefetch', '20'],
  },
  {
    name: 'quorum-1m',
    text: 'one node, quorum queue, confirms (window 20), 1 MiB',
    nodes: 1,
    durable: true,
    replicas: 'quorum',
    figure: 'rate',
    load: ['--persistent', '--size', '1048576', '--confirm', '20', '--prefetch', '20'],
  },
  {
    name: 'connections',
    text: 'one node: connections opened and closed by 20 clients',
    nodes: 1,
    durable: false,
    replicas: 1,
    figure: 'rate',
    load: 'connections',
    warmUpSeconds: 10,
  },
  {
    name: 'connections-bare',
    text: 'as connections, but with a minimal client instead of amqplib',
    nodes: 1,
    durable: false,
    replicas: 1,
    figure: 'rate',
    load: 'connections',
    isBareClient: true,
    warmUpSeconds: 10,
  },
  quietBeside('alone', 'nothing'),
  quietBeside('full-speed', 'a publisher and a consumer at full speed', ['--auto-ack']),
  quietBeside('fanout-200', 'a fanout to 200 queues', fanout(200)),
  quietBeside('fanout-2000', 'a fanout to 2,000 queues', fanout(2000)),
  quietBeside('small-clients', '200 pairs of small clients', [...SMALL_CLIENTS, '--durable', '--queues=200']),
  quietBeside('8m', 'messages of 8 MiB', ['--size=8388608', '--confirm=4', '--prefetch=4']),
  {
    name: 'forwarded',
    text: 'three nodes: publish on B, queue on A, consume on C; transient, auto-ack, 1 KiB',
    nodes: 3,
    durable: false,
    replicas: 1,
    figure: 'rate',
    load: ['--auto-ack'],
  },
  {
    name: 'quorum',
    warmUpSeconds: 15,
    text: 'three nodes, quorum queue, confirms (window 1000), manual acks, 1 KiB',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'rate',
    load: CONFIRMED,
  },
  {
    name: 'quorum-64k',
    text: 'three nodes, quorum queue, confirms (window 200), 64 KiB',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'rate',
    load: ['--persistent', '--size', '65536', '--confirm', '200', '--prefetch', '200'],
  },
  {
    name: 'quorum-latency',
    text: 'three nodes, quorum queue, one unconfirmed message at a time: confirm latency',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'confirmP50Ms',
    load: ['--persistent', '--confirm', '1'],
  },
  {
    name: 'quorum-latency-at-leader',
    text: 'as quorum-latency, but published on the node that leads the queue',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'confirmP50Ms',
    load: ['--persistent', '--confirm', '1'],
    isPublishedToLeader: true,
  },
  {
    name: 'small-clients',
    text: 'three nodes, 200 quorum queues, each with a publisher that awaits every confirm and a consumer with prefetch 1',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'rate',
    load: SMALL_CLIENTS,
    queueCount: 200,
    warmUpSeconds: 20,
  },
  {
    name: 'small-clients-20',
    text: 'as small-clients, but with 20 quorum queues',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'rate',
    load: smallClients(20),
    queueCount: 20,
    warmUpSeconds: 10,
  },
  {
    name: 'mirrored',
    text: 'three nodes, ha-mode all: persistent, confirms (window 1000), manual acks, 1 KiB',
    nodes: 3,
    durable: true,
    replicas: 'all',
    figure: 'rate',
    load: CONFIRMED,
  },
  {
    name: 'mirrored-on-two',
    text: 'as mirrored, but on two of the three nodes',
    nodes: 3,
    durable: true,
    replicas: 2,
    figure: 'rate',
    load: CONFIRMED,
  },
  {
    name: 'mirrored-on-one',
    text: 'as mirrored, but without a mirror',
    nodes: 3,
    durable: true,
    replicas: 1,
    figure: 'rate',
    load: CONFIRMED,
  },
  {
    name: 'mirrored-transient',
    text: 'three nodes, ha-mode all: transient, auto-ack, 1 KiB',
    nodes: 3,
    durable: false,
    replicas: 'all',
    figure: 'rate',
    load: ['--auto-ack'],
  },
  {
    name: 'mirrored-latency',
    text: 'three nodes, ha-mode all: persistent, one unconfirmed message at a time: confirm latency',
    nodes: 3,
    durable: true,
    replicas: 'all',
    figure: 'confirmP50Ms',
    load: ['--persistent', '--confirm', '1'],
  },
  {
    name: 'mirrored-latency-at-leader',
    text: 'as mirrored-latency, but published on the node that leads the queue',
    nodes: 3,
    durable: true,
    replicas: 'all',
    figure: 'confirmP50Ms',
    load: ['--persistent', '--confirm', '1'],
    isPublishedToLeader: true,
  },
  {
    name: 'mirrored-steady',
    text: 'three nodes, ha-mode all: persistent, 2,000 messages a second: confirm latency',
    nodes: 3,
    durable: true,
    replicas: 'all',
    figure: 'confirmP99Ms',
    load: STEADY,
  },
  {
    name: 'failover',
    text: 'three nodes, quorum queue, kill -9 of the node that leads it and the metadata: longest gap between confirms',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'longestGapMs',
    load: { kills: 'leaderOfBoth' },
  },
  {
    name: 'failover-queue',
    text: 'as failover, but the killed node leads only the queue',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'longestGapMs',
    load: { kills: 'queueLeader' },
  },
  {
    name: 'failover-follower',
    text: 'as failover, but the killed node leads nothing',
    nodes: 3,
    durable: true,
    replicas: 'quorum',
    figure: 'longestGapMs',
    load: { kills: 'follower' },
  },
]
