/** The queues that a restore writes to: it checks all of them before its first change, and declares the missing ones. */

import type { FieldTable } from '@warren/codec'
import type { ExchangeName } from '@warren/kernel'
import {
  argumentsWithoutSource,
  type Command,
  declareDroppedQueue,
  declareScheduleExchange,
  isHistoryQueue,
  isReservedName,
  isStream,
  MQTT_RETAINED_QUEUE,
  type QueueRecord,
  queueTypeOf,
  retainedFrom,
  SCHEDULE_QUEUE,
  servedResource,
} from '@warren/model'
import { BackupError, listed, queueLabel } from '../backup-error.ts'
import type { QueueHead } from '../format/records.ts'
import type { RestoreTarget } from '../queues/queue-restore.ts'
import { type ClusterAccess, inGroups } from './cluster-access.ts'
import { dropLimitsOf } from './take-backup.ts'

const SELECTION_ADVICE = 'To restore only some queues, use --queue, --queue-pattern or --vhost.'
const EMPTY: RestoreTarget = { messages: 0, bytes: 0, isClaimed: false, hasSessionOwner: false }

/** A queue of the backup, with the vhost and the name under which it is restored. */
export interface BackedUpQueue extends QueueHead {
  readonly arguments: FieldTable
  /** The name under which the target stores its progress. */
  readonly restoreId: string
}

interface TargetRules {
  readonly importsDefinitions: boolean
  readonly mayAppend: boolean
  readonly mayOverflow: boolean
}

export class RestoreTargets {
  /** The queues of `x-recent-history` exchanges that have newer messages, which the backup's would displace. */
  readonly outdated = new Set<BackedUpQueue>()
  readonly #cluster: ClusterAccess
  readonly #rules: TargetRules

  constructor(cluster: ClusterAccess, rules: TargetRules) {
    this.#cluster = cluster
    this.#rules = rules
  }

  /** Throws unless every queue can take its messages. Resolves to the number of queues in which the restore has begun. */
  async check(queues: readonly BackedUpQueue[]): Promise<number> {
    let claimed = 0
    const found = await inGroups(queues, async (queue) => {
      const record = this.#cluster.metadata.queue(queue.vhost, queue.name)
      const question = record && { uid: record.uid, restore: queue.restoreId }
      const target =
        (record && question && (await this.#cluster.askLeader(record, 'inspect', question))?.value) ?? EMPTY
      if (target.isClaimed) claimed += 1
      else if (target.messages > 0 && isHistoryQueue(queue.name)) this.outdated.add(queue)
      const problem = target.isClaimed || this.outdated.has(queue) ? undefined : this.#problemOf(queue, record, target)
      return problem === undefined ? [] : [`${queueLabel(queue)} ${problem}`]
    })
    const problems = found.flat()
    if (problems.length === 0) return claimed
    const advice = queues.length > problems.length ? `\n${SELECTION_ADVICE}` : ''
    throw new BackupError(listed('no message was restored:', problems) + advice)
  }

  /**
   * A restored queue may dead-letter into one whose turn has not come. All are reserved first, so that a repeated restore
   * does not refuse that one as not empty. Streams are restored before any queue, and need no reservation.
   */
  async reserve(queues: readonly BackedUpQueue[]): Promise<void> {
    const isDropped = ({ name }: BackedUpQueue): boolean => retainedFrom(name) !== undefined
    await inGroups(
      queues.filter((queue) => !isDropped(queue)),
      (queue) => this.declare(queue),
    )
    await this.check(queues) // The policies of the backup apply now.
    await inGroups(
      queues.filter((queue) => !queue.isStream && !this.outdated.has(queue)),
      async (queue) => {
        const record = await this.declare(queue)
        await this.#cluster.askLeader(record, 'claim', { uid: record.uid, restore: queue.restoreId })
      },
    )
  }

  /** The definitions lack the internal queues, and a queue that was deleted or renamed while the backup began. */
  async declare(queue: BackedUpQueue): Promise<QueueRecord> {
    const cluster = this.#cluster
    const { vhost, name } = queue
    const failure = `${queueLabel(queue)} cannot be declared`
    if ((retainedFrom(name) ?? name) === SCHEDULE_QUEUE && cluster.metadata.queue(vhost, name) === undefined) {
      await cluster.propose(failure, () => declareScheduleExchange(vhost))
    }
    const known = cluster.metadata.queue(vhost, name)
    if (known !== undefined) return known
    await cluster.propose(failure, () => this.#declaration(queue))
    const declared = cluster.metadata.queue(vhost, name)
    if (declared === undefined) throw new BackupError(`${queueLabel(queue)} was deleted during the restore`)
    return declared
  }

  #declaration(queue: BackedUpQueue): Command {
    const { vhost, name, durable, autoDelete } = queue
    const sourceName = retainedFrom(name)
    const source = sourceName && this.#cluster.metadata.queue(vhost, sourceName)
    if (source) return declareDroppedQueue(source)
    const served = servedResource(name)
    // Retained messages can outlive their source (DROPPED-1).
    const isDetached = sourceName !== undefined
    if (served !== undefined && !isDetached) throw new BackupError(`${queueLabel(queue)} ${lacksOwner(served)}`)
    const isQuorum = queueTypeOf(queue.arguments) === 'quorum'
    return {
      kind: 'declareQueue',
      vhost,
      name,
      durable,
      autoDelete,
      arguments: isDetached ? argumentsWithoutSource(name, queue.arguments) : queue.arguments,
      exclusive: false,
      serverNamed: isReservedName(name),
      leader: this.#cluster.service.dependencies.nodeId,
      mirrors: [],
      ...(isQuorum ? { quorumDefaults: { priorities: queue.defaultPriorities ?? 2 } } : {}),
    }
  }

  /** Why a missing queue cannot be declared, if that is known before the definitions are imported. */
  #obstacleTo({ vhost, name }: BackedUpQueue): string | undefined {
    const { metadata } = this.#cluster
    const served = servedResource(name)
    const exchange = served?.kind === 'exchange' ? (served.name as ExchangeName) : undefined // Only looked up.
    if (exchange !== undefined && metadata.exchange(vhost, exchange) !== undefined) {
      return `belongs to exchange '${exchange}', which has another type than in the backup. Delete the exchange first.`
    }
    if (this.#rules.importsDefinitions) return undefined
    if (metadata.vhost(vhost) === undefined)
      return 'cannot be declared, because the vhost does not exist. Add it first.'
    return served?.kind === 'exchange' && name !== SCHEDULE_QUEUE ? lacksOwner(served) : undefined
  }

  #problemOf(queue: BackedUpQueue, record: QueueRecord | undefined, target: RestoreTarget): string | undefined {
    const obstacle = record === undefined ? this.#obstacleTo(queue) : undefined
    if (obstacle !== undefined) return obstacle
    if (record?.exclusiveOwner !== undefined) return 'is exclusive to a connection'
    if (record !== undefined && isStream(record) !== queue.isStream) {
      return `is ${queue.isStream ? 'not ' : ''}a stream, unlike in the backup. Use --to-queue to restore it under another name.`
    }
    if (record !== undefined && queue.name === MQTT_RETAINED_QUEUE) return undefined // Its leader merges them by topic.
    if (target.messages > 0 && record !== undefined && isCompacted(record)) {
      return 'is not empty, and compaction would replace its newer messages by the restored ones. Use --to-queue to restore it under another name.'
    }
    if (target.messages > 0 && !this.#rules.mayAppend) {
      return 'is not empty. Use --append to add the messages to its own, or --to-queue to restore it under another name.'
    }
    const { messagesMax, bytesMax } = record === undefined ? queue : dropLimitsOf(record, target.messages > 0)
    const [messages, bytes] = [target.messages + queue.ready, target.bytes + queue.readyBytes]
    const excess =
      messages > (messagesMax ?? messages)
        ? `${messages} messages, and its max-length is ${messagesMax}`
        : bytes > (bytesMax ?? bytes)
          ? `${bytes} bytes, and its max-length-bytes is ${bytesMax}`
          : undefined
    if (excess === undefined || this.#rules.mayOverflow) return undefined
    return `would have ${excess}. Use --allow-overflow to drop the oldest messages.`
  }
}

export function isCompacted({ settings }: QueueRecord): boolean {
  return settings.stream?.compactionKey !== undefined
}

function lacksOwner({ kind, name }: { readonly kind: string; readonly name: string }): string {
  return `belongs to ${kind} '${name}', which does not exist. Declare the ${kind} first.`
}
