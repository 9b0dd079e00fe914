/**
 * Judges every nack, drop and close that a node records, by the group of its cause. The other checks accept any refusal,
 * because a refusal loses nothing that was confirmed.
 *
 * SIM-CAUSE-1 A cause that is the user's choice needs the setting or the request that chooses it.
 * SIM-CAUSE-2 A cause that is a failure needs a row of `CAUSE_TABLE`, whose fault lies on the message's path.
 * SIM-CAUSE-3 A cause that is a defence needs a client that the workload has made abusive.
 * SIM-CAUSE-4 In a workload without faults, no row applies at any time.
 */
import {
  assertNever,
  CAUSES,
  type Cause,
  type QueueName,
  type QueueUid,
  type RefusalEvent,
  type RefusalOutcome,
  type RefusedQueue,
  type VhostName,
} from '@warren/kernel'
import type { QueueRecord, QueueSettings } from '@warren/model'
import { DEFAULT_BROKER_CONFIG, UNSENT_NACK } from '@warren/session'
import { vhostOf } from '../../checkers/workload-choices.ts'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import type { SimCluster } from '../../cluster/sim-cluster.ts'
import type { World } from '../../world/world.ts'
import { CAUSE_TABLE, type CauseRow, type RowName } from './cause-table.ts'
import { ChosenMinimums } from './chosen-minimums.ts'
import { FaultRows } from './fault-rows.ts'
import type { MessageSite } from './message-paths.ts'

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

/** The results of using a queue that is gone, whether it was deleted, has expired, or has ended with its node. */
const MISSING_QUEUE_CAUSES: readonly Cause[] = ['queueDeleted', 'notFound', 'unroutable']

const QUEUE_IN_TEXT = /queue '([^']+)'/
const ROLLED_BACK = 'partial tx completion'

/** Most refusals pass the queue's whole record. */
type RecordedQueue = RefusedQueue & { readonly uid?: QueueUid }

export interface CauseReport {
  /** The refusals that the nodes have recorded, all of which were justified. */
  readonly refusals: number
  /** The share of the workload's time in which a row of the table has applied to any path. */
  readonly excusedPercent: number
  /** How often each row has explained a refusal or a loss. */
  readonly [row: `row ${string}`]: number
}

export class CauseCheck {
  readonly rows: FaultRows
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #usedRows: Record<`row ${string}`, number> = {}
  #refusals = 0
  /** For each cause, the vhosts and the queues whose definitions have chosen it at any time. */
  readonly #defined = new Map<Cause, Set<string>>()
  readonly #minimums: ChosenMinimums

  /** Create it before the cluster forms. */
  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
    this.#minimums = new ChosenMinimums(world)
    this.rows = new FaultRows(world, cluster)
    cluster.brokerWatchers.push((host) => this.#observe(host))
  }

  get report(): CauseReport {
    return { refusals: this.#refusals, excusedPercent: this.rows.excusedPercent, ...this.#usedRows }
  }

  /** Call it when the workload has ended. */
  checkFaultless(): void {
    const { excusedPercent } = this.rows
    const { faults, nodes } = this.#cluster
    // The operator of `stream` corrupts a disk in any mode of the random faults.
    const isFaultless = faults.isFaultless && !nodes.values().some(({ hasCorruptData }) => hasCorruptData)
    if (isFaultless && excusedPercent > 0)
      this.#world.fail(`SIM-CAUSE-4: a row has applied for ${excusedPercent} % of a workload without faults`)
  }

  countUse(row: RowName): void {
    this.#usedRows[`row ${row}`] = (this.#usedRows[`row ${row}`] ?? 0) + 1
  }

  #observe(host: SimBroker): void {
    const readAllQueues = (): void => {
      for (const queue of host.metadata().queues()) this.#readSettings(queue)
    }
    readAllQueues()
    host.service.onRestored(readAllQueues)
    host.service.onEvents((events) => {
      for (const event of events) {
        if (event.kind === 'queueDeclared' || event.kind === 'queueChanged') this.#readSettings(event.queue)
        if (event.kind === 'queueDeclared') this.#minimums.queueChanged(host.metadata(), undefined, event.queue)
        if (event.kind === 'queueChanged') this.#minimums.queueChanged(host.metadata(), event.before, event.queue)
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
    this.#refusals += 1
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
        return this.#isChosen(host, event) || this.#hasRow(host, event)
          ? undefined
          : 'SIM-CAUSE-1: the workload has not chosen this refusal'
      case 'failure':
        return this.#hasRow(host, event) || this.#followsFromChoice(host, event)
          ? undefined
          : 'SIM-CAUSE-2: no fault on its path explains this refusal'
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

  #hasRow(host: SimBroker, event: RefusalEvent): boolean {
    const site = siteOf(host, event)
    if (site.vhost !== undefined && this.#cluster.choices.faultlessVhosts.has(site.vhost)) return false
    const row = this.rows.find(event.cause, outcomeOf(event), site)
    if (row !== undefined) this.countUse(row)
    return row !== undefined
  }

  /** Whether a policy or an operator's command has the result of a failure. Neither loses a message. */
  #followsFromChoice(host: SimBroker, event: RefusalEvent): boolean {
    const { cause } = event
    const outcome = outcomeOf(event)
    if (cause === 'tooFewReplicas') return outcome === 'nack' && this.#minimums.isChosen(uidOf(host, event.queue))

    // A planned move redelivers the unacknowledged messages too, and only one commit may settle each.
    const { causes, outcomes, afterMs }: CauseRow = CAUSE_TABLE.redeliveredInCommit
    const isRollback =
      causes.includes(cause) && outcomes.includes(outcome) && event.detail?.includes(ROLLED_BACK) === true
    return isRollback && this.rows.paths.hasMoved(siteOf(host, event), this.#world.nowMs - afterMs)
  }
}

/** A publisher that has left without its confirm must publish again, as after a nack. */
function outcomeOf({ outcome, detail }: RefusalEvent): RefusalOutcome {
  return detail === UNSENT_NACK ? 'nack' : outcome
}

/** An error that closes a channel or connection names its queue only in its text. */
function siteOf({ id }: SimBroker, event: RefusalEvent): MessageSite {
  const vhost = vhostOf(event)
  const name = QUEUE_IN_TEXT.exec(event.detail ?? '')?.[1]
  const named = vhost === undefined || name === undefined ? undefined : { vhost, name }
  return { node: id, vhost, queue: event.queue ?? named }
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

/** A refusal that another node has reported names its queue without the uid. */
function uidOf(host: SimBroker, queue: RecordedQueue | undefined): QueueUid | undefined {
  if (queue === undefined) return undefined
  return queue.uid ?? host.metadata().queue(queue.vhost as VhostName, queue.name as QueueName)?.uid
}
