/** Everything that clients can make grow on a node, with its share of the memory high watermark (decision 0049). */

interface UseRule {
  /** The fraction of the watermark, while all uses together are below `COMMON_SHARE`. */
  readonly share: number
  /** The use in an error text. */
  readonly text: string
  /**
   * The use is limited by flow control or eviction: at the limit the node stops reading or delivering, or reclaims the
   * memory. Its leases record memory that this control has let through, so their growth is not refused a second time.
   */
  readonly isPaced?: true
  /** The use keeps its whole share while memory is scarce, because the memory that it holds does not drain by itself. */
  readonly isLasting?: true
}

/**
 * Once all uses together take this fraction of the watermark, each keeps only `SCARCE_FACTOR` of its share. So one use
 * can be large, and all together leave room for the process and the message bodies below the watermark.
 */
export const COMMON_SHARE = 0.4
export const SCARCE_FACTOR = 0.25

export const MEMORY_USES = {
  /** When it is used up, large messages are read one at a time. */
  input: { share: 0.1, text: 'partly received messages', isPaced: true },
  /** Waiting connections are not read any more. */
  waitingInput: { share: 0.1, text: 'the input of waiting connections', isPaced: true },
  /** Publishes to overloaded targets wait, and the vhost's large messages are not read. */
  transit: { share: 0.05, text: 'messages that wait for a disk or another node', isPaced: true },
  /** A further large body waits, and requests fetch fewer messages. */
  http: { share: 0.05, text: 'HTTP requests in progress' },
  /** A further publish is refused. */
  transaction: { share: 0.15, text: 'open transactions' },
  /** Large deliveries wait, and clients that do not read are disconnected. */
  output: { share: 0.1, text: 'unsent output', isPaced: true },
  /** A further channel or subscription is refused. */
  subscription: { share: 0.2, text: 'channels, consumers and subscriptions' },
  /** A channel that would grow beyond its part gets no further deliveries. */
  unacknowledged: { share: 0.1, text: 'the records of unacknowledged deliveries', isPaced: true },
  /** Further annotations are dropped. */
  annotations: { share: 0.05, text: 'the annotations that consumers add to messages' },
  backlog: { share: 0.08, text: 'messages that wait for slow subscribers outside a queue' },
  /** They go to disk, and are dropped only if that has no space. */
  stalled: { share: 0.1, text: 'publishes without confirms that wait for an unavailable queue' },
  /** Each link buffers little more than one message. */
  shovel: { share: 0.1, text: 'the buffers of shovels and federation links', isPaced: true },
  /** Dead-lettering and moves of large messages wait. */
  copies: { share: 0.1, text: 'copies of large messages that the broker is publishing', isPaced: true },
  retained: { share: 0.1, text: 'retained topics' },
  /** A new id replaces the oldest. */
  deduplication: { share: 0.2, text: 'deduplication ids' },
  /** A further definition is refused. A million MQTT sessions fit under a watermark of 8 GiB. */
  definition: { share: 0.35, text: 'definitions', isLasting: true },
  /** A further definition is refused. The share is enough for all the MQTT sessions that fit into `definition`. */
  remote: { share: 0.25, text: 'queues on other nodes', isLasting: true },
  /** Idle queues fall asleep early, and a request that must wake a queue is refused. */
  queue: { share: 0.3, text: 'open queues', isLasting: true },
  /** A consumer that must wake a replicated queue is refused. */
  replica: { share: 0.25, text: 'open replicas', isLasting: true },
  /** The least recently used are reclaimed. */
  cache: { share: 0.08, text: 'read caches', isPaced: true },
} as const satisfies Record<string, UseRule>

export type MemoryUse = keyof typeof MEMORY_USES

export const MEMORY_USE_NAMES = Object.keys(MEMORY_USES) as readonly MemoryUse[] // The keys of a literal.

/**
 * The uses that consist of messages in transit. Only these shrink when publishers are blocked and consumers continue.
 * `waitingInput` is not one of them: it drains only while its publishers are not blocked.
 */
export const TRAFFIC_USES: readonly MemoryUse[] = [
  'input',
  'transit',
  'http',
  'output',
  'unacknowledged',
  'annotations',
  'backlog',
  'shovel',
  'copies',
]

export function isPaced(use: MemoryUse): boolean {
  const rule: UseRule = MEMORY_USES[use]
  return rule.isPaced === true
}

export function isLasting(use: MemoryUse): boolean {
  const rule: UseRule = MEMORY_USES[use]
  return rule.isLasting === true
}

export function byUse<Value>(create: (use: MemoryUse) => Value): Record<MemoryUse, Value> {
  return {
    input: create('input'),
    waitingInput: create('waitingInput'),
    transit: create('transit'),
    http: create('http'),
    transaction: create('transaction'),
    output: create('output'),
    subscription: create('subscription'),
    unacknowledged: create('unacknowledged'),
    annotations: create('annotations'),
    backlog: create('backlog'),
    stalled: create('stalled'),
    shovel: create('shovel'),
    copies: create('copies'),
    retained: create('retained'),
    deduplication: create('deduplication'),
    definition: create('definition'),
    remote: create('remote'),
    queue: create('queue'),
    replica: create('replica'),
    cache: create('cache'),
  }
}

/** A charge that does not fit. `max` is the share in bytes. */
export interface MemoryRefusal {
  readonly kind: 'memoryLimit'
  readonly use: MemoryUse
  readonly max: number
  /** The vhost that was refused, if the node has several. */
  readonly vhost?: string
}

/** For a message of at least `bytes`. `max` is `NodeMemory.messageBytesMax`. */
export function neverFitsText(bytes: number, max: number): string {
  return `a message of ${bytes} bytes can never fit the node's memory, which allows ${max} bytes; raise vm_memory_high_watermark or send smaller messages`
}

export function memoryRefusalText({ use, max, vhost }: MemoryRefusal): string {
  const ofVhost = vhost === undefined ? '' : ` for vhost '${vhost}'`
  return `the node's memory for ${MEMORY_USES[use].text} (${max} bytes) is used up${ofVhost}; raise vm_memory_high_watermark or retry later`
}
