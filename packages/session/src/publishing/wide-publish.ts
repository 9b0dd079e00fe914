/**
 * A publish whose targets take more than one slice of work. It reaches them in pieces, each a publish of its own, and
 * its channel is busy meanwhile, so no later message of the channel overtakes it. It is confirmed when all pieces are
 * safe. If the channel is aborted first, the remaining queues miss the unconfirmed message.
 *
 * A piece waits if the previous one has met an overload. A broadcast to dormant replicated queues would otherwise wake
 * all of them at once (VISIT-4). A target without a leader delays only the connection's later publishes, unless
 * so many have none that their window is full (WINDOW-1).
 */
import {
  BYTES_PER_TARGET_MAX,
  type ConfirmParts,
  type FlowGate,
  publishDelayed,
  publishUnitsOf,
  type QueueHandle,
  SplitPublish,
} from '@warren/broker'
import { MessageRef, WORK } from '@warren/kernel'
import { copyContent } from '../node/copy-content.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'

/** Hot. False if the targets fit into one piece whatever they are. */
export function mayBeWide(targets: readonly QueueHandle[], sliceUnits: number): boolean {
  return targets.length * WORK.selector > sliceUnits
}

/** The position after each piece's last target. */
export function pieceEndsOf(targets: readonly QueueHandle[], message: MessageRef, sliceUnits: number): number[] {
  const dormantUnitsOf = publishUnitsOf(message)
  const pieceUnits = Math.max(sliceUnits, message.bodyBytes / BYTES_PER_TARGET_MAX)
  const ends: number[] = []
  let units = 0
  for (let i = 0; i < targets.length; i += 1) {
    if (units >= pieceUnits) {
      ends.push(i)
      units = 0
    }
    const target = targets[i] as QueueHandle // i < length.
    const { settings, mirrors } = target.record
    if (target.kind === 'local') units += dormantUnitsOf(target)
    units += settings.selector === undefined ? WORK.target : WORK.selector
    if (mirrors.length > 0) units += WORK.replication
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
  #isCopied = false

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
    let gate: FlowGate | undefined
    do {
      gate = this.#publishPiece()
      if (this.#nextPiece === this.#options.pieceEnds.length || !this.#scope.isOpen) return
    } while (gate === undefined && this.#scope.mayRun())

    if (!this.#isCopied) this.#keepContent()
    this.#scope.awaitTurn(() => this.proceed(), this.#message.source.length, gate)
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
    return gate?.cause === 'overload' ? gate : undefined
  }

  #keepContent(): void {
    const message = this.#message
    message.source = copyContent(message.source, message.contentStart, message.contentEnd)
    message.contentStart = 0
    message.contentEnd = message.source.length
    this.#isCopied = true
  }
}
