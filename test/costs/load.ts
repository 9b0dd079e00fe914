/** The publishers and consumers of one shape. They respond at once to whatever a node has sent in its last turn. */
import { DIALOGUES, type Dialogue, FANOUT, type Listener } from './dialogues.ts'
import type { PolledSocket } from './polled-socket.ts'
import type { Shape } from './shapes.ts'

export const queueName = (index: number): string => `q${index}`

interface Client extends Listener {
  readonly socket: PolledSocket
  readonly opening: readonly Buffer[]
  readonly unsent: Buffer[]
}

export class Load {
  readonly clients: Client[] = []
  /** For each delivery, the number of messages in its queue that were published and undelivered, itself included. */
  readonly backlogs: number[] = []
  readonly #shape: Shape
  readonly #dialogue: Dialogue
  readonly #body: string
  readonly #undelivered: number[]
  readonly #windowFillers: (() => void)[] = []
  #messagesPerQueue = 0
  #unconfirmed = 0

  /** `connect(n)` connects to the node that leads queue `n`, so queues, publishers and consumers use different nodes. */
  constructor(shape: Shape, connect: (place: number) => PolledSocket) {
    this.#shape = shape
    this.#dialogue = DIALOGUES[shape.protocol]
    this.#body = 'x'.repeat(shape.bodyBytes)
    this.#undelivered = new Array(shape.queues).fill(0)
    for (let queue = 0; queue < shape.queues; queue += 1) {
      if (queue === 0 || shape.publishers === 'connections') this.#addPublisher(connect(queue + 1), queue)
      this.#addConsumer(connect(queue + 2), queue)
    }
  }

  get isFinished(): boolean {
    return this.#unconfirmed === 0 && this.#undelivered.every((count) => count === 0)
  }

  /** Lets the publishers send that many more messages to each queue. */
  start(messagesPerQueue: number): void {
    this.#messagesPerQueue += messagesPerQueue
    this.backlogs.length = 0
    for (const fill of this.#windowFillers) fill()
    for (const { socket, unsent } of this.clients) socket.send(unsent.splice(0))
  }

  respond(): void {
    for (const client of this.clients) {
      const bytes = client.socket.take()
      if (bytes === undefined) continue
      for (let at = 0; at < bytes.length;) at = this.#dialogue.read(bytes, at, client, this.#shape.inFlight)
      client.socket.send(client.unsent.splice(0))
    }
  }

  #addPublisher(socket: PolledSocket, firstQueue: number): void {
    const { publishers, queues, inFlight } = this.#shape
    const isRoundRobin = publishers === 'roundRobin'
    const unsent: Buffer[] = []
    const length = publishers === 'channels' ? queues : 1
    const channels = Array.from({ length }, () => ({ sent: 0, pending: new Set<number>() }))

    const fillWindow = (index: number): void => {
      const channel = channels[index]
      const total = this.#messagesPerQueue * (isRoundRobin ? queues : 1)
      while (channel.sent < total && channel.pending.size < inFlight) {
        channel.sent += 1
        channel.pending.add(channel.sent)
        unsent.push(this.#publish(isRoundRobin ? channel.sent % queues : firstQueue + index, channel.sent, index + 1))
      }
    }
    const confirmed = (channel: number, number: number, isMultiple = false): void => {
      const { pending } = channels[channel - 1]
      const numbers = isMultiple ? [...pending].filter((each) => each <= number) : [number]
      for (const each of numbers) pending.delete(each)
      this.#unconfirmed -= numbers.length
      fillWindow(channel - 1)
    }

    for (const index of channels.keys()) this.#windowFillers.push(() => fillWindow(index))
    const opening = this.#dialogue.openPublisher(queueName(firstQueue), channels.length)
    this.clients.push({ socket, opening, unsent, confirmed, delivered: unexpected })
  }

  #publish(queue: number, number: number, channel: number): Buffer {
    const isFanout = this.#shape.publishers === 'fanout'
    for (const target of isFanout ? this.#undelivered.keys() : [queue]) this.#undelivered[target] += 1
    this.#unconfirmed += 1
    return this.#dialogue.publish(isFanout ? FANOUT : queueName(queue), this.#body, number, channel)
  }

  #addConsumer(socket: PolledSocket, queue: number): void {
    const unsent: Buffer[] = []
    const delivered = (count: number, acknowledgement: Buffer): void => {
      for (let left = count; left > 0; left -= 1) {
        this.backlogs.push(this.#undelivered[queue])
        this.#undelivered[queue] -= 1
      }
      unsent.push(acknowledgement)
    }
    const opening = this.#dialogue.openConsumer(queueName(queue), this.#shape.inFlight)
    this.clients.push({ socket, opening, unsent, confirmed: unexpected, delivered })
  }
}

function unexpected(): never {
  throw new Error('a publisher received a delivery, or a consumer a confirm')
}
