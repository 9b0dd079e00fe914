/**
 * The span of one publish: from its coming until every queue has it where it must be, if its client waits for a confirm. It stands between the
 * queues and the client's tracker, and passes everything on.
 */

import type { FieldTable } from '@warren/codec'
import type { ConfirmParts } from '../confirm-parts.ts'
import type { QueueOperations } from '../queue-operations.ts'
import { messageAttributes, publishName } from './message-facts.ts'
import type { Attributes } from './span.ts'
import type { SampledMessage, Tracer } from './tracer.ts'

/** Of a message that goes to thousands the first ones tell enough. */
const QUEUES_TOLD_MAX = 16

interface PublishFacts {
  /** Content in wire form, during the call only. */
  readonly source: Buffer
  readonly start: number
  readonly targets: readonly QueueOperations[]
  readonly connection: string
}

/** Undefined: the message is not traced. `headers`: those that it is to be stored with. */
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
    const records = targets.slice(0, QUEUES_TOLD_MAX).map(({ record }) => record)
    this.#name = publishName(source, start, records)
    this.#attributes = {
      ...messageAttributes(source, start, 'publish', undefined),
      'warren.vhost': records[0]?.vhost,
      'warren.queues': records.map(({ name }) => name),
      'warren.connection': connection,
    }
  }

  /** Those to store it with, where the broker has begun its trace; undefined: it stays as it is. */
  get ownHeaders(): FieldTable | undefined {
    return this.#message.headers
  }

  /** Who is to hear of the publish, in place of `tracker`. */
  before(tracker: ConfirmParts | undefined): ConfirmParts | undefined {
    this.#tracker = tracker
    return tracker === undefined ? undefined : this
  }

  /** The queues have been given the message. Without a confirm nobody waits for more. */
  handedOn(): void {
    if (this.#tracker === undefined) this.#end()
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

  partFailed(seqNo: number): void {
    this.#hasFailed = true
    this.#tracker?.partFailed(seqNo)
    this.#partEnded()
  }

  #partEnded(): void {
    this.#parts -= 1
    if (this.#parts === 0) this.#end()
  }

  /** A context of its own is that of this span: what follows is told below it. */
  #end(): void {
    const { context, headers } = this.#message
    const isFirst = headers !== undefined
    this.#tracer.tell({
      traceId: context.traceId,
      spanId: isFirst ? context.spanId : this.#tracer.spanId(),
      parentId: isFirst ? undefined : context.spanId,
      traceState: context.state,
      // Below a client's span it must not be taken for the consumer that the message was sent to.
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
