/** Publishes this node's log lines to `amq.rabbitmq.log`. As in RabbitMQ, they are transient and not confirmed. */
import { ByteWriter, encodeContent, plainToTable } from '@warren/codec'
import type { Clock, VhostName } from '@warren/kernel'
import { LOG_EXCHANGE } from '@warren/model'
import { DeferredPublisher, type DeferredPublisherOptions } from './deferred-publisher.ts'

interface LogExchangeOptions extends DeferredPublisherOptions {
  readonly clock: Clock
  readonly nodeName: string
  readonly vhost: VhostName
  readonly isJson: boolean
}

/** Enough for the frames and properties around a line. */
const OVERHEAD_BYTES = 256

export class LogExchange {
  readonly #options: LogExchangeOptions
  readonly #publisher: DeferredPublisher

  constructor(options: LogExchangeOptions) {
    this.#options = options
    this.#publisher = new DeferredPublisher(options, LOG_EXCHANGE)
  }

  write(line: string, level: string): void {
    const { clock, nodeName, vhost, isJson } = this.#options
    const routingKey = level === 'warn' ? 'warning' : level
    const properties = {
      contentType: isJson ? 'application/json' : 'text/plain',
      timestamp: Math.floor(clock.wallMs() / 1000),
      headers: plainToTable({ node: nodeName }),
    }
    const body = Buffer.from(line)
    const writer = new ByteWriter(body.length + OVERHEAD_BYTES)
    encodeContent({ exchange: LOG_EXCHANGE, routingKey, properties, body }, writer)

    const content = writer.buffer.subarray(0, writer.length)
    if (this.#publisher.admit(vhost, content.length, 1)) this.#publisher.publish({ vhost, routingKey, content })
  }
}
