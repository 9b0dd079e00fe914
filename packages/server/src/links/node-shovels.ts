/** The shovels and federation links of a running application, over its metadata, its broker and Node's sockets. */

import type { QueueConsumerFacts, QueueError, QueueStatistics } from '@warren/broker'
import type { MetadataService } from '@warren/cluster'
import type { Config } from '@warren/config'
import {
  type Clock,
  type Disk,
  errorMessage,
  type Log,
  type NodeId,
  type QueueName,
  type Result,
  type VhostName,
} from '@warren/kernel'
import {
  DETACHED_COPY,
  type Metadata,
  type MetadataEvent,
  type ParameterRecord,
  SHOVEL_ID,
  SUSPENDED_LINKS,
  SUSPENSION_COMPONENTS,
} from '@warren/model'
import { COMPONENTS } from '@warren/operations'
import { NODE_CLOCK, NODE_RANDOM, NODE_TIMERS } from '@warren/platform'
import type { Broker } from '@warren/session'
import {
  type BrokerAddress,
  type ByteStream,
  type Dialer,
  FederationLinks,
  Shovels,
  type StreamOwner,
} from '@warren/shovel'
import { CLOSED_BY_NODE, connectInside, innerAmqp10 } from './inner-stream.ts'
import { SocketStream } from './socket-stream.ts'
import { openStaticProgress } from './static-progress.ts'

/** Clients may declare thousands of queues a second. */
const TOPOLOGY_MS = 200
/** Without a metadata quorum, every shovel fails to store its progress every few seconds. */
const WARNING_MS = 60_000
/** A change of a parameter of these components can start or stop a link. */
const FOLLOWED_COMPONENTS = new Set([...COMPONENTS, ...SUSPENSION_COMPONENTS, DETACHED_COPY, SHOVEL_ID])

interface NodeShovelsOptions {
  readonly metadata: MetadataService
  readonly broker: Broker
  readonly self: NodeId
  readonly disk: Disk
  readonly config: Pick<
    Config,
    'staticShovels' | 'dataDirectory' | 'linkTls' | 'areShovelQueuesPredeclared' | 'shovelMode'
  >
  readonly log: Log
}

export interface NodeShovels {
  readonly shovels: Shovels
  readonly federationLinks: FederationLinks
  readonly dialer: Dialer
  /** No shovel or link runs before this call, because its destination may not have its bindings yet. */
  release(): void
  stop(): void
  /** Resolves when the positions that static shovels have reported are on disk. */
  progressWritten(): Promise<void>
}

/** Call this once the cluster knows the node as running. By then the nodes that ran its shovels have released them. */
export function startShovels(options: NodeShovelsOptions): NodeShovels {
  const { metadata, broker, self, config, log } = options
  const staticNames = config.staticShovels.map(({ name }) => name)
  const staticProgress = openStaticProgress(config.dataDirectory, options.disk, staticNames, log.scope('shovel'))
  let isReleased = false
  const mayRun = (): boolean => isReleased && allowsLinks(metadata, broker)
  const amqp10 = innerAmqp10()
  const open = (address: BrokerAddress, owner: StreamOwner, protocol?: 'amqp10'): ByteStream => {
    if (address.host !== undefined) return new SocketStream(address, owner, config.linkTls[protocol ?? 'amqp091'])
    if (!mayRun()) throw new Error(CLOSED_BY_NODE)
    return connectInside(broker, address, owner, protocol && amqp10)
  }
  const dialer: Dialer = { dial: (address, owner, protocol) => dialed(owner, () => open(address, owner, protocol)) }
  const parts = {
    dialer,
    memoryOf: (vhost: string) => broker.memory.vhost(vhost as VhostName).account, // The vhost of a stored parameter.
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    random: NODE_RANDOM,
    self,
    mayRun,
    clusterName: () => metadata.current.clusterName,
    metadata: () => metadata.current,
  }
  const shovels = new Shovels({
    ...parts,
    log: log.scope('shovel'),
    mayRun: () => config.shovelMode === 'standard' && mayRun(),
    areQueuesPredeclared: config.areShovelQueuesPredeclared,
    staticShovels: config.staticShovels,
    staticProgress,
    watchRelease: () => broker.directory.streams.standby.watchRelease(),
    saveProgress: progressSaver(metadata, log.scope('shovel'), NODE_CLOCK),
    finished: (parameter) => deleteFinished(metadata, parameter, log.scope('shovel')),
  })
  const federationLinks = new FederationLinks({
    ...parts,
    log: log.scope('federation'),
    isHungry: (vhost, queue) => isHungry(broker, metadata.current, vhost, queue),
  })
  const refresh = new CoalescedTask(() => {
    shovels.follow()
    federationLinks.follow()
  })
  const follow = (): void => refresh.within(0)
  const unsubscribe = [
    metadata.onEvents((events) => {
      if (events.some(isConcerned)) follow()
      else if (federationLinks.isNeeded && events.some(isTopology)) refresh.within(TOPOLOGY_MS)
    }),
    metadata.onRestored(follow),
    metadata.onPartition(follow),
  ]
  return {
    shovels,
    federationLinks,
    dialer,
    progressWritten: staticProgress.written,
    release: () => {
      isReleased = true
      follow()
    },
    stop: () => {
      isReleased = false
      for (const end of unsubscribe) end()
      shovels.stop()
      federationLinks.stop()
    },
  }
}

function deleteFinished(metadata: MetadataService, { component, vhost, name }: ParameterRecord, log: Log): void {
  metadata.propose({ kind: 'clearParameter', component, vhost, name }, (outcome) => {
    if (!outcome.ok) log.warn('a finished shovel is still defined', { vhost, name, ...outcome.error })
  })
}

function allowsLinks(service: MetadataService, broker: Broker): boolean {
  const isSuspended = service.current.parameter(SUSPENDED_LINKS) !== undefined
  return !isSuspended && !service.status().isPaused && broker.connectionRefusal === undefined
}

/** Proposes the progress of dynamic shovels, and logs at most one failure a minute for all of them. */
export function progressSaver(metadata: Pick<MetadataService, 'propose'>, log: Log, clock: Clock) {
  let warnedAtMs = Number.NEGATIVE_INFINITY
  return (parameter: ParameterRecord, done: () => void): void =>
    metadata.propose({ kind: 'setParameter', ...parameter }, (outcome) => {
      if (!outcome.ok && clock.nowMs() - warnedAtMs >= WARNING_MS) {
        warnedAtMs = clock.nowMs()
        const fields = { vhost: parameter.vhost, name: parameter.name, reason: outcome.error }
        log.warn('shovel progress not stored: a failover may repeat messages, and new stream shovels wait', fields)
      }
      done()
    })
}

function isConcerned(event: MetadataEvent): boolean {
  switch (event.kind) {
    case 'parameterSet':
    case 'parameterCleared':
      return FOLLOWED_COMPONENTS.has(event.parameter.component)
    case 'vhostDeleted':
    case 'policySet':
    case 'policyCleared':
    case 'nodeUp':
    case 'nodeDown':
    case 'memberChanged':
    case 'memberRemoved':
    case 'sitesChanged':
      return true
    default:
      return false
  }
}

/** Whether the event may change the federated exchanges and queues, or their bindings. */
function isTopology({ kind }: MetadataEvent): boolean {
  return /^(?:exchange|queue)(?:Declared|Changed|Deleted)$|^(?:un)?bound$/.test(kind)
}

/**
 * Whether the queue is empty while its own consumers wait. Consumers of other links have a negative priority and do not
 * count.
 */
async function isHungry(broker: Broker, metadata: Metadata, vhost: string, name: string): Promise<boolean> {
  const record = metadata.queue(vhost as VhostName, name as QueueName) // Looked up only.
  if (record === undefined) return false
  const queue = broker.directory.get(record)
  const statistics = await new Promise<Result<QueueStatistics, QueueError>>((resolve) => queue.statistics(resolve))
  if (!statistics.ok || statistics.value.messagesReady > 0 || statistics.value.consumers === 0) return false
  const consumers = await new Promise<Result<readonly QueueConsumerFacts[], QueueError>>((resolve) =>
    queue.consumers(resolve),
  )
  return consumers.ok && consumers.value.some(({ priority }) => priority >= 0)
}

/** Reports an error in `open`, such as an unreadable TLS file, as a failed connection. */
function dialed(owner: StreamOwner, dial: () => ByteStream): ByteStream {
  try {
    return dial()
  } catch (error) {
    let isOver = false
    setImmediate(() => {
      if (!isOver) owner.closed(errorMessage(error))
    })
    const nothing = (): void => undefined
    const destroy = (): void => {
      isOver = true
    }
    return { unsentBytes: 0, write: nothing, pause: nothing, resume: nothing, destroy }
  }
}

/** Runs a task once for many requests. */
class CoalescedTask {
  readonly #work: () => void
  #timer: NodeJS.Timeout | undefined
  #dueMs = Number.POSITIVE_INFINITY

  constructor(work: () => void) {
    this.#work = work
  }

  /** Schedules the task within `delayMs`, but never in this turn. */
  within(delayMs: number): void {
    const dueMs = performance.now() + delayMs
    if (dueMs >= this.#dueMs) return
    clearTimeout(this.#timer)
    this.#dueMs = dueMs
    this.#timer = setTimeout(() => {
      this.#dueMs = Number.POSITIVE_INFINITY
      this.#work()
    }, delayMs).unref()
  }
}
