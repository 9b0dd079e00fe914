/** Passes one channel's publishes and deliveries to the firehose. */
import type { QueueHandle } from '@warren/broker'
import type { Firehose } from './firehose.ts'
import type { Traced } from './trace.ts'

export class ChannelTap {
  readonly #firehose: Firehose
  readonly #by: Omit<Traced, 'node'>

  constructor(
    firehose: Firehose,
    { vhost, name, user }: Readonly<Record<'vhost' | 'name' | 'user', string>>,
    channel: number,
  ) {
    this.#firehose = firehose
    this.#by = { vhost, connection: name, channel, user }
  }

  /** Hot path. */
  get isOn(): boolean {
    return this.#firehose.isOn
  }

  published(targets: readonly QueueHandle[], source: Buffer, start: number, end: number): void {
    this.#firehose.published(this.#by, targets, source, start, end)
  }

  delivered({ record }: QueueHandle, redelivered: boolean, source: Buffer, start: number, end: number): void {
    this.#firehose.delivered(this.#by, { queue: record.name, redelivered }, source, start, end)
  }
}
