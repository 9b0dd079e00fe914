/**
 * Deletes the backlog of a shovel that was deleted, or that has another source now.
 *
 * SHOVEL-21 Only a change of the definitions that this node has seen deletes a backlog. A queue that merely has no shovel
 * stays, because an import or a restore creates the queue first. Every node remembers the change for a while, and the
 * shovel's owner acts on it, so the deletion survives that owner's failure.
 */
import { errorMessage, type Log, type QueueName, type Random, type Timer, type VhostName } from '@warren/kernel'
import { type Metadata, type ParameterRecord, SUSPENDED_LINKS } from '@warren/model'
import type { ConnectionParts } from '../client/client-connection.ts'
import { RunConnections } from '../client/run-connections.ts'
import { deleteQueue } from './backlog-queue.ts'
import { type Backlog, connectionNameOf, isTopicAddress, storedBacklogOf, storedIdOf } from './shovel-backlog.ts'

/** The stopped run closes its connections meanwhile. A subscription cannot be deleted while it has a consumer. */
const FIRST_ATTEMPT_MS = 1_000
const RETRY_MS = 10_000
/** An hour. The log then asks the operator to delete the queue. */
const ATTEMPTS_MAX = 360

interface RemovalOptions extends ConnectionParts {
  readonly random: Random
  readonly log: Log
  metadata(): Metadata
  /** Whether this node would run the shovel with this key now. */
  isOwner(key: string): boolean
}

interface Removal {
  readonly key: string
  readonly shovel: ParameterRecord
  readonly backlog: Backlog
  attempts: number
  timer?: Timer
  connections?: RunConnections
}

export class BacklogRemovals {
  readonly #options: RemovalOptions
  /** By key: the shovels and their ids at the last `follow`. */
  #known = new Map<string, { readonly shovel: ParameterRecord; readonly id: string | undefined }>()
  /** By the name of the queue. */
  readonly #removals = new Map<string, Removal>()

  constructor(options: RemovalOptions) {
    this.#options = options
  }

  /** `shovels` are all dynamic shovels, by key. */
  follow(shovels: ReadonlyMap<string, ParameterRecord>): void {
    const metadata = this.#options.metadata()
    const before = this.#known
    this.#known = new Map([...shovels].map(([key, shovel]) => [key, { shovel, id: storedIdOf(metadata, shovel) }]))
    // The remote backlogs of a detached copy belong to the original cluster.
    const isCopy = metadata.parameter(SUSPENDED_LINKS) !== undefined

    for (const [key, { shovel, id }] of before) {
      const now = this.#known.get(key)
      if (now?.shovel.value === shovel.value && now.id === id) continue
      const backlog = storedBacklogOf(metadata, shovel, id)
      if (backlog === undefined || (isCopy && backlog.localVhost === undefined)) continue
      this.#end(backlog.queue)
      const removal = { key, shovel, backlog, attempts: 0 }
      this.#removals.set(backlog.queue, removal)
      this.#attemptAfter(FIRST_ATTEMPT_MS, removal)
    }
    for (const [queue, removal] of this.#removals) if (this.#isInUse(removal)) this.#end(queue)
  }

  stop(): void {
    this.#known.clear()
    for (const queue of this.#removals.keys()) this.#end(queue)
  }

  #isInUse({ shovel, backlog }: Removal): boolean {
    const metadata = this.#options.metadata()
    const current = metadata.parameter(shovel)
    return current !== undefined && storedBacklogOf(metadata, current)?.queue === backlog.queue
  }

  /** Another node has deleted the local queue. A later one of the same name may come from a restore. */
  #isGone({ localVhost, queue }: Backlog): boolean {
    const metadata = this.#options.metadata()
    return localVhost !== undefined && metadata.queue(localVhost as VhostName, queue as QueueName) === undefined // Only looked up.
  }

  #end(queue: string): void {
    const removal = this.#removals.get(queue)
    this.#removals.delete(queue)
    removal?.timer?.cancel()
    removal?.connections?.close()
  }

  #attemptAfter(delayMs: number, removal: Removal): void {
    removal.timer = this.#options.timers.after(delayMs, () => void this.#attempt(removal))
  }

  async #attempt(removal: Removal): Promise<void> {
    const { log, isOwner } = this.#options
    const { queue } = removal.backlog
    const fields = { vhost: removal.shovel.vhost, name: removal.shovel.name, queue }
    let reason: string | undefined
    let isDeleted = false
    try {
      isDeleted = isOwner(removal.key) && (await this.#delete(removal))
    } catch (error) {
      reason = errorMessage(error)
    }
    if (this.#removals.get(queue) !== removal) return

    removal.attempts += 1
    const isLast = removal.attempts === ATTEMPTS_MAX
    if (isDeleted) log.info('queue of a former shovel deleted', fields)
    if (reason !== undefined && isLast)
      log.warn('queue of a former shovel not deleted: delete it', { ...fields, reason })
    if (isDeleted || isLast || this.#isGone(removal.backlog)) this.#end(queue)
    else this.#attemptAfter(RETRY_MS, removal)
  }

  /** Resolves to false if a shovel uses the backlog again. */
  async #delete(removal: Removal): Promise<boolean> {
    const { addresses, localVhost, queue, subscription } = removal.backlog
    const connections = new RunConnections(connectionNameOf(removal.shovel), this.#options)
    removal.connections = connections
    try {
      if (subscription === undefined || localVhost !== undefined) {
        const source = await connections.connect(addresses)
        if (this.#isInUse(removal)) return false
        await deleteQueue(source, queue)
      } else if (isTopicAddress(subscription.address)) {
        const { session } = await connections.connectAmqp10(addresses, 'end', subscription.containerId)
        if (this.#isInUse(removal)) return false
        // Closing the link of a durable subscription deletes it.
        await session.detach(await session.attach({ isReceiver: true, address: subscription.address }))
      }
      return true
    } finally {
      connections.close()
    }
  }
}
