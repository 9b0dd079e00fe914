/**
 * The spans of one traced queue, on its leader: how long each sampled message waits, and how long somebody has it. It stands between the queue
 * machine and the pump while the queue is traced, and nowhere otherwise.
 *
 * A message is remembered from the time it is handed out until it leaves. Whether it is sampled its headers tell, each time anew: so nothing is
 * kept for those that wait, and whoever leads the queue next goes on. What a restart or a failover interrupts is not told, but what follows is.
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
  /** Hands the message to the consumer. */
  deliver(consumer: QueueConsumer<LocalRequest>, index: LogIndex, position: Position, redelivered: boolean): void
}

interface Remembered {
  readonly context: TraceContext
  readonly attributes: Attributes
  /** Who got it last. */
  to: Attributes
  /** Somebody has it; else it came back, and waits again. */
  isOut: boolean
  sinceMs: number
}

const OUTCOMES: Readonly<Record<MachineOutcome, string>> = {
  ack: 'acknowledged',
  discard: 'rejected',
  requeue: 'requeued',
  release: 'requeued',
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

  /** In the pump's place, which then does it. */
  deliver(consumer: QueueConsumer<LocalRequest>, index: LogIndex, position: Position, redelivered: boolean): void {
    const { consumerTag, channelName } = consumer.request.options
    const to = { 'warren.consumer_tag': consumerTag, 'warren.channel': channelName }
    this.handedOut(index, position, redelivered, to)
    this.#queue.deliver(consumer, index, position, redelivered)
  }

  /** The message leaves the ready ones: its wait ends, and its delivery begins. */
  handedOut(index: LogIndex, position: Position, redelivered: boolean, to: Attributes): void {
    const known = this.#remembered.get(index)
    const message = known ?? this.#read(position, redelivered)
    if (message === undefined) return
    const nowMs = this.#tracer.nowMs()
    if (message.sinceMs > 0) this.#tell('wait', message, nowMs, {})
    if (known === undefined && !this.#tracer.remember()) return
    message.to = { ...to, 'warren.redelivered': redelivered }
    message.isOut = true
    message.sinceMs = nowMs
    if (known === undefined) this.#remembered.set(index, message)
  }

  /** Whoever had it is done with it otherwise than by an acknowledgement. */
  settled(index: LogIndex, outcome: MachineOutcome): void {
    const known = this.#remembered.get(index)
    if (known?.isOut !== true) return
    const nowMs = this.#tracer.nowMs()
    this.#tell('deliver', known, nowMs, { 'warren.outcome': OUTCOMES[outcome] })
    if (outcome === 'discard') this.#forget(index)
    else {
      known.isOut = false
      known.sinceMs = nowMs
    }
  }

  /** It is out of the queue for good. One that nobody had has waited in vain; purged ones may be millions, and are not looked at. */
  ended(index: LogIndex, position: Position, ending: Ending): void {
    const known = this.#remembered.get(index)
    const hasWaited = ending === 'expired' || ending === 'overflow'
    if (known === undefined && !(hasWaited && this.#messageLog.isHere(position))) return
    const message = known ?? this.#read(position, false)
    if (message === undefined) return
    if (message.isOut || hasWaited) {
      this.#tell(message.isOut ? 'deliver' : 'wait', message, this.#tracer.nowMs(), { 'warren.outcome': ending })
    }
    if (known !== undefined) this.#forget(index)
  }

  /** The queue is not traced any more, or not here; `outcome`: what ends the deliveries under way. */
  close(outcome: string): void {
    const nowMs = this.#tracer.nowMs()
    for (const [index, known] of this.#remembered) {
      if (known.isOut) this.#tell('deliver', known, nowMs, { 'warren.outcome': outcome })
      this.#forget(index)
    }
  }

  #forget(index: LogIndex): void {
    if (this.#remembered.delete(index)) this.#tracer.forget()
  }

  /** Undefined: it is not sampled. Since when one waits that came back before it was remembered, nobody knows: 0. */
  #read(position: Position, redelivered: boolean): Remembered | undefined {
    this.#messageLog.locate(position)
    const { buffer, recordStart, contentStart } = this.#messageLog.located
    const headers = readContentHeaders(buffer, contentStart)
    const context = headers.ok ? readTraceContext(headers.value) : undefined
    if (context?.isSampled !== true) return undefined
    const attributes = messageAttributes(buffer, contentStart, 'wait', this.#queue.record)
    // It arrived within the millisecond that its head tells: behind the beginning of its publish.
    const sinceMs = redelivered ? 0 : headArrival(buffer, recordStart) + 1
    return { context, attributes, to: {}, isOut: false, sinceMs }
  }

  #tell(operation: 'wait' | 'deliver', message: Remembered, endMs: number, more: Attributes): void {
    const { traceId, spanId: parentId, state: traceState } = message.context
    this.#tracer.tell({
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
