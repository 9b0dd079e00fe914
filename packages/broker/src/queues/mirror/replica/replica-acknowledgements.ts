/**
 * Decides when a replica may acknowledge to its leader. A sequence is the number of an entry in this node's log.
 *
 * REPLICA-1 An acknowledged index, and everything replicated before it, is synced if persistent, and in memory
 * otherwise. The same holds for an acknowledged slice of missing messages.
 */

import { DurableIndex } from '@warren/queue'

export class ReplicaAcknowledgements {
  /** The indexes that wait for a log sync, each with its sequence. */
  readonly #durable = new DurableIndex()
  /** The index of the latest new message or indexed note of this replication session. */
  #receivedIndex = 0
  /** The latest index of this replication session in `#durable`. */
  #addedIndex = 0
  /** Once the log has synced this sequence, everything received so far is as durable as it must be. */
  #requiredSequence = 0
  /** The sequence that the latest slice of missing messages waits for. Undefined if no slice waits. */
  #fillSequence: number | undefined = undefined

  get isAwaitingSync(): boolean {
    return !this.#durable.isEmpty || this.#fillSequence !== undefined
  }

  /** A replication session starts. The messages of earlier sessions, up to `appendedSequence`, may not be synced yet. */
  sessionStarted(appendedSequence: number): void {
    this.#receivedIndex = 0
    this.#addedIndex = 0
    this.#fillSequence = undefined
    this.#requiredSequence = appendedSequence
  }

  /** Hot. The leader expects an acknowledgement of this index. */
  received(index: number): void {
    this.#receivedIndex = index
  }

  /** Hot. Later acknowledgements wait until the log has synced this sequence. */
  require(sequence: number): void {
    this.#requiredSequence = sequence
  }

  /** The leader expects an acknowledgement of the missing messages that it has sent so far. */
  sliceEnded(): void {
    this.#fillSequence = this.#requiredSequence
  }

  /** At the end of the turn: the indexes of the turn begin to wait for their sync. */
  endTurn(): void {
    if (this.#receivedIndex <= this.#addedIndex) return
    this.#addedIndex = this.#receivedIndex
    this.#durable.add(this.#requiredSequence, this.#receivedIndex)
  }

  /** The log has synced everything up to `sequence`. Returns the index to acknowledge, or 0 if none is new. */
  takeDurableIndex(sequence: number): number {
    const hasAdvanced = this.#durable.durable(sequence)
    const isOfThisSession = this.#durable.reached <= this.#receivedIndex
    return hasAdvanced && isOfThisSession ? this.#durable.reached : 0
  }

  /** The log has synced everything up to `sequence`. Returns true once for each slice that is durable by then. */
  takeDurableSlice(sequence: number): boolean {
    const isDurable = this.#fillSequence !== undefined && this.#fillSequence <= sequence
    if (isDurable) this.#fillSequence = undefined
    return isDurable
  }
}
