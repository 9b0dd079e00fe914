/**
 * A publish whose targets take more than one slice of work, or too many copies for their mirrors. It reaches them in pieces, each a publish of its own, and
 * its channel is busy meanwhile, so no later message of the channel overtakes it. It is confirmed when all pieces are
 * safe. If the channel is aborted first, the remaining queues miss the unconfirmed message.
 *
 * A piece waits if the previous one has met an overload. A broadcast to dormant replicated queues would otherwise wake
 * all of them at once (VISIT-4). A target without a leader delays only the connection's later publishes, unless
 * so many have none that their window is full (WINDOW-1), or the vhost's messages in transit have used up their memory
 * (TRANSIT-2).
 */
import {
  BYTES_PER_TARGET_MAX,
  type ConfirmParts,
  publishDelayed,
  publishUnitsOf,
  type QueueHandle,
  SplitPublish,
} from '@warren/broker'
import { MessageRef, WORK } from '@warren/kernel'
import { type FlowGate, isTransitFull } from '@warren/resources'
import type { ChannelScope } from '../../requests/channel-scope.ts'

/**
 * The mirrors of this node's queues get a copy for each queue, and the lanes cannot hold these back. A piece ends once
 * each mirror node may get this much, which its log syncs in a fraction of a mirror's timeout.
 */
const MIRRORED_BYTES_MAX = 16_777_216

/** Hot. False if the targets fit into one piece whatever they are. */
export function mayBeWide(
  { length }: readonly QueueHandle[],
  message: MessageRef,
  sliceUnits: number,
  budgetScale: number,
): boolean {
  return length * WORK.selector > sliceUnits || (length - 1) * message.bodyBytes >= MIRRORED_BYTES_MAX * budgetScale
}

/** The position after each piece's last target. */
export function pieceEndsOf(
  targets: readonly QueueHandle[],
  message: MessageRef,
  sliceUnits: number,
  budgetScale = 1,
): number[] {
  const dormantUnitsOf = publishUnitsOf(message)
  const pieceUnits = Math.max(sliceUnits, message.bodyBytes / BYTES_PER_TARGET_MAX)
  const ends: number[] = []
  let units = 0
  let mirroredBytes = 0
  for (let i = 0; i < targets.length; i += 1) {
    if (units >= pieceUnits || mirroredBytes > MIRRORED_BYTES_MAX * budgetScale) {
      ends.push(i)
      units = 0
      mirroredBytes = 0
    }
    const target = targets[i] as QueueHandle // i < length.
    const { settings, mirrors } = target.record
    if (target.kind === 'local') units += dormantUnitsOf(target)
    units += settings.selector === undefined ? WORK.target : WORK.selector
    if (mirrors.length > 0) units += WORK.replication
    if (mirrors.length > 0 && target.kind === 'local') mirroredBytes += message.bodyBytes
  }
  ends.push(targets.length)
  return ends
}

interface WidePublishOptions {
  readonly targets: readonly QueueHandle[]
  readonly pieceEnds: readonly number[]
  /** A client's message, which is valid only until `proceed` first returns. */
  readonly message: MessageRef
  readonly delayMs: number
  readonly confirms: ConfirmParts | undefined
  readonly seqNo: number
}

export class WidePublish {
  readonly #scope: ChannelScope
  readonly #options: WidePublishOptions
  readonly #message = new MessageRef()
  readonly #confirms: SplitPublish | undefined
  /** The generation of the queue directory in which the targets' handles are valid. */
  readonly #generation: number
  #nextPiece = 0
  /** The content from `BufferPool.hold`, once a piece has to wait. */
  #heldContent: Buffer | undefined = undefined

  constructor(scope: ChannelScope, options: WidePublishOptions) {
    const { message, confirms, seqNo, pieceEnds } = options
    this.#scope = scope
    this.#options = options
    this.#message.copyFrom(message)
    this.#confirms = confirms && new SplitPublish(confirms, seqNo, pieceEnds.length)
    this.#generation = scope.broker.directory.generation
  }

  /** Publishes pieces while the connection may run, and the others in its later turns. */
  proceed(): void {
    // Prepaid budget would admit a second piece in the turn, before the queues of the first can sleep (OPENING-1).
    this.#scope.scheduler.endStep()
    const { buffers } = this.#scope.broker.directory.messageLog
    let gate: FlowGate | undefined
    do {
      gate = this.#publishPiece()
      if (this.#nextPiece === this.#options.pieceEnds.length || !this.#scope.isOpen) {
        if (this.#heldContent !== undefined) buffers.unpin(this.#heldContent)
        return
      }
    } while (gate === undefined && this.#scope.mayRun())

    this.#heldContent ??= this.#holdContent()
    this.#scope.awaitTurn(() => this.proceed(), this.#heldContent.length, gate, 'transit')
  }

  /** Returns the gate at which the next piece must wait, if there is one. */
  #publishPiece(): FlowGate | undefined {
    const { broker, host } = this.#scope
    const { directory, dispatcher } = broker
    const { targets, pieceEnds, delayMs } = this.#options
    const piece = this.#nextPiece
    this.#nextPiece += 1

    const known = targets.slice(pieceEnds[piece - 1] ?? 0, pieceEnds[piece])
    const handles = directory.generation === this.#generation ? known : known.map(({ record }) => directory.get(record))
    const message = new MessageRef() // Dispatching may change its TTL and persistence.
    message.copyFrom(this.#message)
    const gate = publishDelayed(dispatcher, handles, message, delayMs, this.#confirms, piece)
    if (gate !== undefined) host.waitAtGate(gate)
    return gate?.cause === 'overload' || isTransitFull(host.account) ? gate : undefined
  }

  #holdContent(): Buffer {
    const message = this.#message
    const { buffers } = this.#scope.broker.directory.messageLog
    message.source = buffers.hold(message.source, message.contentStart, message.contentEnd)
    message.contentStart = 0
    message.contentEnd = message.source.length
    return message.source
  }
}
