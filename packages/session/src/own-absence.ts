/**
 * Closes the clients that cannot continue after the cluster has declared this node unreachable. The others stay
 * connected, and are served again when the node has returned.
 *
 * ABSENCE-6 A connection is closed if the cluster may have given one of its `Holdings` to another client. Output that
 * still waits is dropped, so a node that wakes from a stall delivers nothing from a leadership that has moved.
 */
import { type MetadataEvent, mayMemberReturn, type QueueRecord } from '@warren/model'
import type { BrokerExtension } from './broker-assembly.ts'
import type { OpenConnection } from './client-connection.ts'
import type { BrokerContext } from './node/broker-context.ts'
import { serialOfOwner } from './session.ts'

const REASON = 'the node was unreachable, and other nodes have taken over'

export class OwnAbsence {
  readonly #broker: BrokerContext
  readonly #connections: ReadonlyMap<number, OpenConnection>
  /** The count of returns at the last absence that was noticed. */
  #returns = -1
  /** The current change of the metadata has begun an absence. */
  #hasBegun = false
  readonly #lost = new Set<OpenConnection>()

  constructor(broker: BrokerContext, connections: ReadonlyMap<number, OpenConnection>) {
    this.#broker = broker
    this.#connections = connections
  }

  /** Call it when the metadata has changed, before the queues follow the change and move or cancel their consumers. */
  onEvents(events: readonly MetadataEvent[]): void {
    this.#selectHolders()
    for (const event of events) if (event.kind === 'queueDeleted') this.#queueDeleted(event.queue)
  }

  /** As `onEvents`, for a snapshot. */
  onRestored(): void {
    const { current: metadata } = this.#broker.metadata
    this.#selectHolders()
    for (const connection of this.#connections.values()) {
      for (const uid of connection.session?.holdings.missingQueues(metadata) ?? []) this.#loseQueue(connection, uid)
    }
  }

  /** Call it after the queues have followed the change. */
  closeSelected(extensions: readonly BrokerExtension[]): void {
    if (!this.#isAbsent) return
    const [lost, hasBegun] = [[...this.#lost], this.#hasBegun]
    this.#lost.clear()
    this.#hasBegun = false
    if (hasBegun || lost.length > 0) {
      const fields = { closed: lost.length, kept: this.#connections.size - lost.length }
      this.#broker.log.warn('node was declared unreachable: closing the connections that cannot continue', fields)
    }

    if (hasBegun) for (const extension of extensions) extension.declaredUnreachable()
    for (const connection of lost) {
      connection.sink.forceClose(REASON, 'nodeIsolated')
      connection.destroy('nodeIsolated', REASON)
    }
  }

  get #isAbsent(): boolean {
    const { metadata, nodeId, incarnation } = this.#broker
    const member = metadata.current.member(nodeId)
    return mayMemberReturn(member) && member?.incarnation === incarnation
  }

  #selectHolders(): void {
    const { metadata, nodeId } = this.#broker
    const returns = metadata.current.member(nodeId)?.returns ?? 0
    if (!this.#isAbsent || returns === this.#returns) return

    this.#returns = returns
    this.#hasBegun = true
    for (const connection of this.#connections.values()) {
      if (connection.session?.holdings.isAnyReassignable === true) this.#lost.add(connection)
    }
  }

  #queueDeleted({ uid, exclusiveOwner }: QueueRecord): void {
    if (exclusiveOwner === undefined) return
    const connection = this.#connections.get(serialOfOwner(exclusiveOwner))
    if (connection?.session?.ownerId === exclusiveOwner) this.#loseQueue(connection, uid)
  }

  /** Outside an absence, only the owner or an operator can have caused the deletion. */
  #loseQueue(connection: OpenConnection, uid: QueueRecord['uid']): void {
    connection.session?.holdings.releaseQueue(uid)
    if (this.#isAbsent) this.#lost.add(connection)
  }
}
