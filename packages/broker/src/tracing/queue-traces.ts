/**
 * Creates the spans of one traced queue on its leader: how long each sampled message waits, and how long a consumer
 * holds it. It sits between the queue machine and `MachineHost` only while the queue is traced.
 *
 * A message is remembered from its delivery until it leaves the queue. Its headers say whether it is sampled, so
 * waiting messages need no state, and the next leader continues the trace. A span that a crash interrupts is lost.
 */
import { readContentHeaders } from '@warren/codec'
import { headArrival, type LogIndex, type Position } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Ending, MachineOutcome, QueueConsumer } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { LocalRequest } from '../queue-operations.ts'
import { messageAttributes, queueSpanName } from './message-facts.ts'
import type { Attributes } from './span.ts'
import { readTraceContext, type TraceContext } from './trace-context.ts'
import type { Tracer } from './tracer.ts'

interface TracedQueue {
  readonly record: QueueRecord
  /** Passes the message to the consumer. */
  deliver(consumer: QueueConsumer<LocalRequest>, index: LogIndex, position: Position, redelivered: boolean): void
}

interface Remembered {
  readonly context: TraceContext
  readonly attributes: Attributes
  /** The attributes of the last consumer that received the message. */
  to: Attributes
  /** True while a consumer holds the message, and false after a requeue. */
  isOut: boolean
  sinceMs: number
}

const OUTCOMES: Readonly<Record<MachineOutcome, string>> = {
  ack: 'acknowledged',
  discard: 'rejected',
  requeue: 'requeued',
  release: 'requeued',
  unprocessed: 'requeued',
  explicitRequeue: 'requeued',
  explicitRelease: 'requeued',
  explicitUnprocessed: 'requeued',
  return: 'not delivered',
}

export class QueueTraces {
  readonly #tracer: Tracer
  readonly #queue: TracedQueue
  readonly #messageLog: MessageLog
  readonly #remembered = new Map<LogIndex, Remembered>()

  constructor(tracer: Tracer, queue: TracedQueue, messageLog: MessageLog) {
    this.#tracer = tracer
    this.#queue = queue
    this.#messageLog = messageLog
  }

  /** Traces a delivery, and then makes it. */
  deliver(consumer: QueueConsumer<LocalRequest>, index: LogIndex, position: Position, redelivered: boolean): void {
    const { consumerTag, channelName } = consumer.request.options
    const to = { 'warren.consumer_tag': consumerTag, 'warren.channel': channelName }
    this.handedOut(index, position, redelivered, to)
    this.#queue.deliver(consumer, index, position, redelivered)
  }

  /** Ends the message's wait span, and starts its delivery span. */
  handedOut(index: LogIndex, position: Position, redelivered: boolean, to: Attributes): void {
    const known = this.#remembered.get(index)
    const message = known ?? this.#read(position, redelivered)
    if (message === undefined) return
    const nowMs = this.#tracer.nowMs()
    if (message.sinceMs > 0) this.#finishSpan('wait', message, nowMs, {})
    if (known === undefined && !this.#tracer.remember()) return
    message.to = { ...to, 'warren.redelivered': redelivered }
    message.isOut = true
    message.sinceMs = nowMs
    if (known === undefined) this.#remembered.set(index, message)
  }

  /** Ends the delivery span of a message that was requeued, returned or rejected. */
  settled(index: LogIndex, outcome: MachineOutcome): void {
    const known = this.#remembered.get(index)
    if (known?.isOut !== true) return
    const nowMs = this.#tracer.nowMs()
    this.#finishSpan('deliver', known, nowMs, { 'warren.outcome': OUTCOMES[outcome] })
    if (outcome === 'discard') this.#forget(index)
    else {
      known.isOut = false
      known.sinceMs = nowMs
    }
  }

  /**
   * The message has left the queue. An expired or overflowed one ends its wait span. Purged messages, which may be
   * millions, are not read.
   */
  ended(index: LogIndex, position: Position, ending: Ending): void {
    const known = this.#remembered.get(index)
    const hasWaited = ending === 'expired' || ending === 'overflow'
    if (known === undefined && !(hasWaited && this.#messageLog.isInMemory(position))) return
    const message = known ?? this.#read(position, false)
    if (message === undefined) return
    if (message.isOut || hasWaited) {
      this.#finishSpan(message.isOut ? 'deliver' : 'wait', message, this.#tracer.nowMs(), { 'warren.outcome': ending })
    }
    if (known !== undefined) this.#forget(index)
  }

  /** Tracing of the queue ends on this node. The open delivery spans end with `outcome`. */
  close(outcome: string): void {
    const nowMs = this.#tracer.nowMs()
    for (const [index, known] of this.#remembered) {
      if (known.isOut) this.#finishSpan('deliver', known, nowMs, { 'warren.outcome': outcome })
      this.#forget(index)
    }
  }

  #forget(index: LogIndex): void {
    if (this.#remembered.delete(index)) this.#tracer.forget()
  }

  /**
   * Undefined if the message is not sampled. `sinceMs` is 0 for a redelivered message, whose requeue time is unknown.
   */
  #read(position: Position, redelivered: boolean): Remembered | undefined {
    this.#messageLog.locate(position)
    const { buffer, recordStart, contentStart } = this.#messageLog.located
    const headers = readContentHeaders(buffer, contentStart)
    const context = headers.ok ? readTraceContext(headers.value) : undefined
    if (context?.isSampled !== true) return undefined
    const attributes = messageAttributes(buffer, contentStart, 'wait', this.#queue.record)
    // The arrival time is rounded down. Adding a millisecond keeps the wait from starting before its publish span.
    const sinceMs = redelivered ? 0 : headArrival(buffer, recordStart) + 1
    return { context, attributes, to: {}, isOut: false, sinceMs }
  }

  #finishSpan(operation: 'wait' | 'deliver', message: Remembered, endMs: number, more: Attributes): void {
    const { traceId, spanId: parentId, state: traceState } = message.context
    this.#tracer.finishSpan({
      traceId,
      spanId: this.#tracer.spanId(),
      parentId,
      traceState,
      kind: 'internal',
      name: queueSpanName(operation, this.#queue.record),
      startMs: Math.min(message.sinceMs, endMs),
      endMs,
      attributes: {
        ...message.attributes,
        'messaging.operation.name': operation,
        ...(operation === 'deliver' ? message.to : {}),
        ...more,
      },
      problem: undefined,
    })
  }
}
