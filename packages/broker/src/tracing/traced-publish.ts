/**
 * The span of one publish. It lasts until every queue has confirmed the message, if the client uses confirms. It sits
 * between the queues and the client's tracker, and forwards every call.
 */

import type { FieldTable } from '@warren/codec'
import type { RefusedMessage } from '@warren/kernel'
import type { ConfirmParts, PartFailure } from '../confirm-parts.ts'
import type { QueueOperations } from '../queue-operations.ts'
import { messageAttributes, publishName } from './message-facts.ts'
import type { Attributes } from './span.ts'
import type { SampledMessage, Tracer } from './tracer.ts'

/** A span lists only this many queues, because a message may go to thousands. */
const QUEUES_LISTED_MAX = 16

interface PublishFacts {
  /** The content in wire form, valid only during the call. */
  readonly source: Buffer
  readonly start: number
  readonly targets: readonly QueueOperations[]
  readonly connection: string
}

/** Undefined if the message is not sampled. `headers` are the headers with which it would be stored. */
export function tracePublish(tracer: Tracer, headers: FieldTable, facts: PublishFacts): TracedPublish | undefined {
  const message = tracer.sample(headers, highestTraceRate(facts.targets))
  return message && new TracedPublish(tracer, message, facts)
}

export class TracedPublish implements ConfirmParts {
  readonly #tracer: Tracer
  readonly #message: SampledMessage
  readonly #startMs: number
  readonly #name: string
  readonly #attributes: Attributes
  #tracker: ConfirmParts | undefined = undefined
  #parts = 0
  #hasFailed = false

  constructor(tracer: Tracer, message: SampledMessage, { source, start, targets, connection }: PublishFacts) {
    this.#tracer = tracer
    this.#message = message
    this.#startMs = tracer.nowMs()
    const records = targets.slice(0, QUEUES_LISTED_MAX).map(({ record }) => record)
    this.#name = publishName(source, start, records)
    this.#attributes = {
      ...messageAttributes(source, start, 'publish', undefined),
      'warren.vhost': records[0]?.vhost,
      'warren.queues': records.map(({ name }) => name),
      'warren.connection': connection,
    }
  }

  /** The headers to store if the broker has started the trace. Undefined if the message is unchanged. */
  get ownHeaders(): FieldTable | undefined {
    return this.#message.headers
  }

  /** Returns the tracker to pass to the dispatcher in place of `tracker`. */
  before(tracker: ConfirmParts | undefined): ConfirmParts | undefined {
    this.#tracker = tracker
    return tracker === undefined ? undefined : this
  }

  /** The message has been dispatched. Without a confirm, the span ends here. */
  handedOn(): void {
    if (this.#tracker === undefined) this.#end()
  }

  get deferred(): ConfirmParts['deferred'] {
    return this.#tracker?.deferred
  }

  mayWait(seqNo: number): boolean {
    return this.#tracker?.mayWait?.(seqNo) === true
  }

  expect(seqNo: number, parts: number): void {
    this.#parts = parts
    this.#tracker?.expect(seqNo, parts)
    if (parts === 0) this.#end()
  }

  partDone(seqNo: number): void {
    this.#tracker?.partDone(seqNo)
    this.#partEnded()
  }

  partFailed(seqNo: number, failure: PartFailure, message?: RefusedMessage): void {
    this.#hasFailed = true
    this.#tracker?.partFailed(seqNo, failure, message)
    this.#partEnded()
  }

  #partEnded(): void {
    this.#parts -= 1
    if (this.#parts === 0) this.#end()
  }

  /** If the broker started the trace, this span is its root, and the message's later spans are its children. */
  #end(): void {
    const { context, headers } = this.#message
    const isFirst = headers !== undefined
    this.#tracer.finishSpan({
      traceId: context.traceId,
      spanId: isFirst ? context.spanId : this.#tracer.spanId(),
      parentId: isFirst ? undefined : context.spanId,
      traceState: context.state,
      // Under a client's span, this one must not be mistaken for the consumer of the message.
      kind: isFirst ? 'producer' : 'internal',
      name: this.#name,
      startMs: this.#startMs,
      endMs: this.#tracer.nowMs(),
      attributes: this.#attributes,
      problem: this.#hasFailed ? 'not every queue has taken the message' : undefined,
    })
  }
}

/** Hot for messages whose headers choose their queues. */
export function isAnyTraced(targets: readonly QueueOperations[]): boolean {
  for (let i = 0; i < targets.length; i += 1) {
    if (targets[i]?.record.settings.traceSamplingRate !== undefined) return true
  }
  return false
}

function highestTraceRate(targets: readonly QueueOperations[]): number {
  return targets.reduce((highest, { record }) => Math.max(highest, record.settings.traceSamplingRate ?? 0), 0)
}
