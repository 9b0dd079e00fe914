/**
 * The unconfirmed publishes of one of the broker's own publishers. It counts the parts of each publish, reports the
 * outcome once, and has no capacity while a limit is reached or a target's gate is shut.
 */
import type { MessageRef } from '@warren/kernel'
import type { FlowGate, GateWaiter } from '@warren/resources'
import type { ConfirmParts, PartFailure } from '../confirm-parts.ts'

/** `MessageDispatcher.publish` for given targets. */
export type Dispatch = (message: MessageRef, tracker: ConfirmParts | undefined, seqNo: number) => FlowGate | undefined

interface PublishWindowOptions<Item> {
  readonly publishesMax: number
  readonly bytesMax: number
  /** One part of the publish has failed. Other parts may have yet to settle. */
  readonly onRefusal?: (item: Item, failure: PartFailure) => void
  /** Called once for each publish, possibly during `send`. */
  readonly onOutcome: (item: Item, isSafe: boolean) => void
  /** Called when `hasCapacity` is true again. */
  readonly onCapacity: () => void
}

interface Unconfirmed<Item> {
  readonly item: Item
  readonly bytes: number
  parts: number
  isSafe: boolean
}

export class PublishWindow<Item> implements ConfirmParts, GateWaiter {
  readonly #options: PublishWindowOptions<Item>
  readonly #unconfirmed = new Map<number, Unconfirmed<Item>>()
  #reserved = 0
  #bytes = 0
  #lastSeqNo = 0
  /** The publishes up to this number do not count towards the limits. `#exemptCount` of them are unconfirmed. */
  #exemptUpTo = 0
  #exemptCount = 0
  #gate: FlowGate | undefined = undefined
  /** The size for which `hasCapacity` last returned false. */
  #awaitedBytes: number | undefined = undefined

  constructor(options: PublishWindowOptions<Item>) {
    this.#options = options
  }

  /** The publishes that are sent or reserved, and have no outcome yet. */
  get size(): number {
    return this.#unconfirmed.size + this.#reserved
  }

  /** Whether a message of this size fits. Any size fits an empty window. After a false result, `onCapacity` follows. */
  hasCapacity(bytes = 1): boolean {
    const { publishesMax, bytesMax } = this.#options
    const size = this.size - this.#exemptCount
    const fits = this.#gate === undefined && size < publishesMax && (size === 0 || this.#bytes + bytes <= bytesMax)
    this.#awaitedBytes = fits ? undefined : bytes
    return fits
  }

  /** Sends the message, even if the window has no capacity. Returns the shut gate that it has met, if any. */
  send(item: Item, bytes: number, message: MessageRef, dispatch: Dispatch): FlowGate | undefined {
    this.#lastSeqNo += 1
    this.#unconfirmed.set(this.#lastSeqNo, { item, bytes, parts: 1, isSafe: true })
    this.#bytes += bytes
    const gate = dispatch(message, this, this.#lastSeqNo)
    if (gate?.isShut !== true) return undefined
    this.#gate = gate
    gate.wait(this)
    return gate
  }

  /** Counts a message that cannot be sent yet, until the returned function is called. */
  reserve(bytes: number): () => void {
    this.#reserved += 1
    this.#bytes += bytes
    return () => {
      this.#reserved -= 1
      this.#bytes -= bytes
    }
  }

  /** The unconfirmed publishes, and a gate that they have met, no longer take capacity. Their outcomes still follow. */
  exemptUnconfirmed(): void {
    for (const [seqNo, { bytes }] of this.#unconfirmed) if (seqNo > this.#exemptUpTo) this.#bytes -= bytes
    this.#exemptUpTo = this.#lastSeqNo
    this.#exemptCount = this.#unconfirmed.size
    if (this.#exemptCount === 0) return
    this.#gate?.forget(this)
    this.#gate = undefined
  }

  /** The sent items without an outcome, oldest first. */
  items(): Item[] {
    return Array.from(this.#unconfirmed.values(), ({ item }) => item)
  }

  /** Calls `onCapacity` if it is awaited and due. */
  notifyIfWritable(): void {
    if (this.#awaitedBytes !== undefined && this.hasCapacity(this.#awaitedBytes)) this.#options.onCapacity()
  }

  /** Nothing more will be sent. The outcomes of earlier publishes are still reported. */
  end(): void {
    this.#gate?.forget(this)
  }

  /** As `end`, but no further outcome is reported. */
  abandon(): void {
    this.end()
    this.#unconfirmed.clear()
  }

  expect(seqNo: number, parts: number): void {
    const publish = this.#unconfirmed.get(seqNo)
    if (publish === undefined) return
    publish.parts = Math.max(parts, 1)
    if (parts === 0) this.partDone(seqNo) // The message is already safe.
  }

  partDone(seqNo: number): void {
    this.#settle(seqNo, undefined)
  }

  partFailed(seqNo: number, failure: PartFailure): void {
    this.#settle(seqNo, failure)
  }

  gateOpened(): void {
    this.#gate = undefined
    this.notifyIfWritable()
  }

  #settle(seqNo: number, failure: PartFailure | undefined): void {
    const publish = this.#unconfirmed.get(seqNo)
    if (publish === undefined) return
    publish.parts -= 1
    publish.isSafe &&= failure === undefined
    if (failure !== undefined) this.#options.onRefusal?.(publish.item, failure)
    if (publish.parts > 0) return
    this.#unconfirmed.delete(seqNo)
    if (seqNo > this.#exemptUpTo) this.#bytes -= publish.bytes
    else this.#exemptCount -= 1
    this.#options.onOutcome(publish.item, publish.isSafe)
    this.notifyIfWritable()
  }
}
