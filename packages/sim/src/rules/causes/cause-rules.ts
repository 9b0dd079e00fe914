/**
 * Judges every nack, drop and close that a node records, by the group of its cause. The other checks accept any refusal,
 * because a refusal loses nothing that was confirmed.
 *
 * SIM-CAUSE-1 A cause that is the user's choice needs the setting or the request that chooses it.
 * SIM-CAUSE-2 A cause that is a failure needs a fault at that time, or shortly before. A disk's pause of up to 10 s is none.
 * SIM-CAUSE-3 A cause that is a defence needs a client that the workload has made abusive.
 */
import { assertNever, CAUSES, type Cause, type QueueUid, type RefusalEvent, type RefusedQueue } from '@warren/kernel'
import type { QueueRecord, QueueSettings } from '@warren/model'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import type { FailureHistory } from '../../checkers/failure-history.ts'
import { vhostOf } from '../../checkers/workload-choices.ts'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import type { SimCluster } from '../../cluster/sim-cluster.ts'
import { watchFailures } from '../../faults/watch-failures.ts'
import type { World } from '../../world/world.ts'
import { ManualSyncWaits } from './manual-sync.ts'

/** After a fault, the replicas need this long to get in sync again, and the last refusals to reach their clients. */
const RECOVERY_MS = 5_000

/** The causes that a queue's arguments or policy choose. */
const QUEUE_CHOICES: readonly (readonly [Cause, (settings: QueueSettings) => unknown])[] = [
  ['maxLength', ({ messagesMax, messageBytesMax }) => messagesMax ?? messageBytesMax],
  ['messageExpired', ({ messageTtlMs }) => messageTtlMs],
  ['deliveryLimit', ({ deliveryLimit }) => deliveryLimit],
  // Every stream recognises the repeated ids of a named publisher, and the broker's own publishers have names.
  ['duplicate', ({ deduplication, stream }) => deduplication ?? stream],
  ['streamRetention', ({ stream }) => stream?.bytesMax ?? stream?.ageMsMax],
  ['consumerTimeout', ({ consumerTimeoutMs }) => consumerTimeoutMs],
  ['queueDeleted', ({ expiresMs }) => expiresMs],
]

/** The results of using a queue that is gone, whether it was deleted, has expired, or was lost in a fault. */
const MISSING_QUEUE_CAUSES: readonly Cause[] = ['queueDeleted', 'notFound', 'unroutable']

/** Most refusals pass the queue's whole record. */
type RecordedQueue = RefusedQueue & { readonly uid?: QueueUid }

export interface CauseReport {
  /** The refusals that the nodes have recorded, all of which were justified. */
  readonly refusals: number
}

export class CauseCheck {
  readonly counts = { refusals: 0 }
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #history: FailureHistory
  /** For each cause, the vhosts and the queues whose definitions have chosen it at any time. */
  readonly #defined = new Map<Cause, Set<string>>()

  readonly #manualSync = new WeakMap<SimBroker, ManualSyncWaits>()

  /** Create it before the cluster forms. */
  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
    this.#history = watchFailures(world, cluster)
    cluster.brokerWatchers.push((host) => this.#observe(host))
  }

  #observe(host: SimBroker): void {
    const readAllQueues = (): void => {
      for (const queue of host.metadata().queues()) this.#readSettings(queue)
    }
    readAllQueues()
    const manualSync = new ManualSyncWaits(() => host.metadata())
    this.#manualSync.set(host, manualSync)
    host.service.onRestored(readAllQueues)
    host.service.onEvents((events) => {
      for (const event of events) {
        if (event.kind === 'queueDeclared' || event.kind === 'queueChanged') this.#readSettings(event.queue)
        if (event.kind === 'queueChanged') manualSync.queueChanged(event.before, event.queue)
        if (event.kind === 'queueDeleted') this.#removed(event.queue)
        if (event.kind === 'queueChanged' && event.before.name !== event.queue.name) this.#removed(event.before)
      }
    })
    host.broker.refusals.watch((event) => this.#judge(host, event))
  }

  #readSettings(queue: QueueRecord): void {
    for (const [cause, settingOf] of QUEUE_CHOICES)
      if (settingOf(queue.settings) !== undefined) this.#define(cause, queue)
  }

  #removed(queue: QueueRecord): void {
    for (const cause of MISSING_QUEUE_CAUSES) this.#define(cause, queue)
  }

  #define(cause: Cause, { vhost, name }: QueueRecord): void {
    this.#defined.set(cause, (this.#defined.get(cause) ?? new Set<string>()).add(vhost).add(`${vhost} ${name}`))
  }

  #judge(host: SimBroker, event: RefusalEvent): void {
    const { cause, outcome, queue, client, detail } = event
    const facts = { queue: queue?.name, vhost: vhostOf(event), protocol: client?.protocol, user: client?.user, detail }
    this.counts.refusals += 1
    this.#world.note('refusal', host.id, outcome, cause, facts)
    const problem = this.#problemOf(host, event)
    // The node is in the middle of the refusal, so an exception would leave it in a state that no real node has.
    if (problem !== undefined)
      this.#world.abort(`${problem}: ${outcome} on ${host.id} for ${cause} ${JSON.stringify(facts)}`)
  }

  #problemOf(host: SimBroker, event: RefusalEvent): string | undefined {
    const { group } = CAUSES[event.cause]
    switch (group) {
      case 'choice':
        return this.#isChosen(host, event) ? undefined : 'SIM-CAUSE-1: the workload has not chosen this refusal'
      case 'failure':
        return this.#hasFault(host, event) ? undefined : 'SIM-CAUSE-2: no fault explains this refusal'
      case 'defence':
        return this.#cluster.choices.isAgainstAbusiveClient(event) || isAbandonedInAlarm(event)
          ? undefined
          : 'SIM-CAUSE-3: a node has defended itself against an ordinary client'
      default:
        return assertNever(group)
    }
  }

  #isChosen(host: SimBroker, event: RefusalEvent): boolean {
    const { cause } = event
    const queue: RecordedQueue | undefined = event.queue
    if (this.#cluster.choices.isChosen(event)) return true
    if (cause === 'maintenance') return this.#isInMaintenance(host)
    if (cause === 'closedByOperator' && host.broker.stopCause === cause) return true // The node was removed.
    // Only a run that skips time lasts long enough for the node's default timeout.
    const defaultTimeoutMs = DEFAULT_BROKER_CONFIG.consumerTimeoutMs ?? Number.POSITIVE_INFINITY
    if (cause === 'consumerTimeout' && this.#world.nowMs >= defaultTimeoutMs) return true
    // A leader records the messages of a deleted queue before this check receives the event.
    if (cause === 'queueDeleted' && queue !== undefined && isDeleted(host, queue)) return true
    // A consumer group cannot tell the gap that a corrupt chunk leaves from one that retention leaves.
    if (cause === 'streamRetention' && this.#cluster.choices.hasDamagedDisks) return true
    // The losing side of a partition loses its queues without an event.
    if (MISSING_QUEUE_CAUSES.includes(cause) && this.#hasFault(host, event)) return true

    // A leader applies a new limit before this check receives the event.
    const current = queue?.uid === undefined ? undefined : host.metadata().queueByUid(queue.uid)
    if (current !== undefined) this.#readSettings(current)

    const defined = this.#defined.get(cause)
    const subject = queue === undefined ? vhostOf(event) : `${queue.vhost} ${queue.name}`
    return defined !== undefined && (subject === undefined || defined.has(subject))
  }

  /** Whether the node stops or is drained, or the simulator ends its connections. */
  #isInMaintenance(host: SimBroker): boolean {
    return host.isDroppingClients || host.listeners.isClosed || host.metadata().member(host.id)?.isDraining === true
  }

  #hasFault(host: SimBroker, event: RefusalEvent): boolean {
    // A node learns that it must restart only after the partition has healed, which may be long after the fault.
    if (event.cause === 'nodeIsolated' && host.broker.stopCause === 'nodeIsolated')
      return this.#history.had('failure', 0) || this.#history.had('hungDisk', 0)

    const { choices } = this.#cluster
    const vhost = vhostOf(event)
    if (vhost !== undefined && choices.faultlessVhosts.has(vhost)) return false

    const sinceMs = this.#world.nowMs - RECOVERY_MS
    const hadFault = this.#history.had('failure', sinceMs) || this.#history.had('hungDisk', sinceMs)
    if (event.cause === 'internalError' || event.cause === 'unreported') return false
    if (event.cause === 'messageDamaged') return choices.hasDamagedDisks
    const queue: RecordedQueue | undefined = event.queue
    if (event.cause === 'tooFewReplicas' && this.#manualSync.get(host)?.isChosen(queue?.uid) === true) return true
    return hadFault
  }
}

function isDeleted(host: SimBroker, queue: RecordedQueue): boolean {
  return queue.uid !== undefined && host.metadata().queueByUid(queue.uid) === undefined
}

/**
 * Whether a client has dropped its socket while an alarm blocked its publishes. Only a workload raises an alarm. If a node
 * gives up the input before an orderly close, it records a `close` instead.
 */
function isAbandonedInAlarm({ cause, outcome }: RefusalEvent): boolean {
  return cause === 'resourceAlarm' && outcome === 'drop'
}
