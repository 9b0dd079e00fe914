/** What a client knows of its channel, from what it has sent and what it has read. */

export interface ConsumerModel {
  readonly tag: string
  /** What it has from an earlier leader does not count. */
  readonly prefetch: number
  state: 'asked' | 'taken' | 'cancelling'
}

export interface Delivery {
  readonly deliveryTag: number
  readonly body: string
  /** Undefined for what basic.get has fetched. */
  readonly consumer: ConsumerModel | undefined
}

export class ChannelModel {
  readonly consumers = new Map<string, ConsumerModel>()
  /** Bodies by publish sequence number. */
  readonly unconfirmed = new Map<number, string>()
  unacked: readonly Delivery[] = []
  /** No more is sent before close-ok. */
  isClosing = false
  /** Until recover-ok the client cannot know which messages are still its own. */
  isRecovering = false
  /** Of all consumers together; 0 is no limit. */
  prefetch = 0
  #published = 0

  /** How many messages its consumers have together when the queue has enough. */
  get capacity(): number {
    const wanted = [...this.consumers.values()].reduce((sum, { prefetch }) => sum + prefetch, 0)
    return this.prefetch === 0 ? wanted : Math.min(this.prefetch, wanted)
  }

  published(body: string): void {
    this.#published += 1
    this.unconfirmed.set(this.#published, body)
  }

  /** A basic.ack or basic.nack of the broker; gives the bodies that it answers. */
  answered(deliveryTag: number, multiple: boolean): readonly string[] {
    const bodies: string[] = []
    for (const [sequence, body] of this.unconfirmed) {
      if (sequence !== deliveryTag && !(multiple && sequence < deliveryTag)) continue
      this.unconfirmed.delete(sequence)
      bodies.push(body)
    }
    if (bodies.length === 0) throw new Error(`publish ${deliveryTag} is answered twice`)
    return bodies
  }

  delivered(consumerTag: string, deliveryTag: number, body: string): void {
    const consumer = this.consumers.get(consumerTag)
    if (consumer === undefined) throw new Error(`a delivery for consumer ${consumerTag}, which there is not`)
    if (consumer.state === 'asked') throw new Error(`a delivery for consumer ${consumerTag} before consume-ok`)
    this.unacked = [...this.unacked, { deliveryTag, body, consumer }]
  }

  got(deliveryTag: number, body: string): void {
    this.unacked = [...this.unacked, { deliveryTag, body, consumer: undefined }]
  }

  /** The client acknowledges or rejects; gives the bodies that it settles. */
  settle(deliveryTag: number, multiple: boolean): readonly string[] {
    const isSettled = (each: Delivery) =>
      each.deliveryTag === deliveryTag || (multiple && each.deliveryTag < deliveryTag)
    const settled = this.unacked.filter(isSettled)
    this.unacked = this.unacked.filter((each) => !isSettled(each))
    return settled.map(({ body }) => body)
  }

  unackedBy(consumer: ConsumerModel): number {
    return this.unacked.filter((delivery) => delivery.consumer === consumer).length
  }
}
