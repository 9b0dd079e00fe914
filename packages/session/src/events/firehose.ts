/**
 * Copies the publishes and deliveries of traced vhosts (RabbitMQ: Firehose Tracer). When it is off, it costs one field
 * read per message. Copies are published later in the turn, because a queue may be in the middle of a delivery.
 */
import { BodyCopy, type QueueHandle } from '@warren/broker'
import { ByteWriter, contentExchange, contentFramesEnd, contentFrontEnd } from '@warren/codec'
import type { VhostName } from '@warren/kernel'
import { type MetadataEvent, TRACE_EXCHANGE, TRACING } from '@warren/model'
import { DeferredPublisher, type DeferredPublisherOptions } from './deferred-publisher.ts'
import { type Traced, type TracedStep, writeTraceFront } from './trace.ts'

interface FirehoseOptions extends DeferredPublisherOptions {
  readonly nodeName: string
}

/** The usual size of the headers that a trace adds. */
const TRACE_HEADERS_BYTES = 1_024

export class Firehose {
  /** True if any vhost is traced. */
  isOn = false
  readonly #options: FirehoseOptions
  readonly #vhosts = new Set<string>()
  readonly #publisher: DeferredPublisher

  constructor(options: FirehoseOptions) {
    this.#options = options
    this.#publisher = new DeferredPublisher(options, TRACE_EXCHANGE) // Each vhost has it.
    const { metadata } = options
    this.#read()
    metadata.onEvents((events) => {
      for (let i = 0; i < events.length; i += 1) if (concerns(events[i] as MetadataEvent)) this.#read() // Within bounds.
    })
    metadata.onRestored(() => this.#read())
  }

  /** The content from `start` to `end` is needed only during the call. */
  published(
    by: Omit<Traced, 'node'>,
    targets: readonly QueueHandle[],
    source: Buffer,
    start: number,
    end: number,
  ): void {
    if (!this.#vhosts.has(by.vhost)) return
    this.#copy(by, { kind: 'publish', queues: targets.map(({ record }) => record.name) }, source, start, end)
  }

  delivered(
    by: Omit<Traced, 'node'>,
    step: Omit<TracedStep & { kind: 'deliver' }, 'kind'>,
    source: Buffer,
    start: number,
    end: number,
  ): void {
    // Deliveries of traces are not traced again.
    if (!this.#vhosts.has(by.vhost) || contentExchange(source, start) === TRACE_EXCHANGE) return
    this.#copy(by, { kind: 'deliver', ...step }, source, start, end)
  }

  #copy(by: Omit<Traced, 'node'>, step: TracedStep, source: Buffer, start: number, end: number): void {
    if (!this.#publisher.admit(by.vhost, end - start, this.#vhosts.size)) return
    const vhost = by.vhost as VhostName // The vhost exists.
    const original = { buffer: source, contentStart: start, contentEnd: contentFramesEnd(source, end) }
    const isLarge = BodyCopy.takesSteps(original)
    const writer = new ByteWriter(TRACE_HEADERS_BYTES + (isLarge ? 0 : end - start))
    const routingKey = writeTraceFront(source, start, { ...by, node: this.#options.nodeName }, step, writer)
    if (isLarge) {
      this.#publisher.publishLarge({ vhost, routingKey, content: writer.view() }, original)
      return
    }

    writer.range(source, contentFrontEnd(source, start), original.contentEnd)
    this.#publisher.publish({ vhost, routingKey, content: writer.view() })
  }

  #read(): void {
    this.#vhosts.clear()
    for (const { component, vhost } of this.#options.metadata.current.parameters()) {
      if (component === TRACING) this.#vhosts.add(vhost)
    }
    this.isOn = this.#vhosts.size > 0
  }
}

function concerns(event: MetadataEvent): boolean {
  if (event.kind === 'vhostDeleted') return true
  return (event.kind === 'parameterSet' || event.kind === 'parameterCleared') && event.parameter.component === TRACING
}
