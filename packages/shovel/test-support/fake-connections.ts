/** Client connections as a source or a destination uses them. They record requests instead of encoding frames. */
import {
  ByteWriter,
  contentRoutingKey,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  PropertyEditor,
  readU32,
} from '@warren/codec'
import type { Amqp10Owner } from '../src/client/amqp10-connection.ts'
import { ClientLink, type LinkOptions } from '../src/client/amqp10-session.ts'
import type { ConnectionOwner } from '../src/client/frame-reader.ts'

type Request = { readonly kind: string } & Readonly<Record<string, unknown>>

class FakeConnection<Owner> {
  owner: Owner | undefined
  /** The requests that have been flushed. */
  readonly sent: Request[] = []
  isPaused = false
  wasInterrupted = false
  wasRefused = false
  heldBytes = 0
  unsentBytes = 0
  readonly #written: Request[] = []

  listen(owner: Owner): void {
    this.owner = owner
  }

  write(request: Request): void {
    this.#written.push(request)
  }

  flush(): void {
    this.sent.push(...this.#written.splice(0))
  }

  requests(kind: string): Request[] {
    return this.sent.filter((request) => request.kind === kind)
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
  }
}

export class FakeBasicConnection extends FakeConnection<ConnectionOwner> {
  readonly out = new ByteWriter()
  readonly frameBytesMax = 4_096
  isRedelivered = false

  override flush(): void {
    if (this.out.length > 0) this.write({ kind: 'frames', text: String(this.out.view()) })
    this.out.reset()
    super.flush()
  }

  get(queue: string, count: number): void {
    for (let left = count; left > 0; left -= 1) this.write({ kind: 'get', queue })
    this.flush()
  }

  settle(tag: number, multiple: boolean, positive: boolean): void {
    this.write({ kind: 'settle', tag, multiple, positive })
  }

  call(): Promise<void> {
    return new Promise((respond) => {
      this.write({ kind: 'call', respond })
      this.flush()
    })
  }
}

/** The connection is also its own session. */
export class FakeAmqp10Connection extends FakeConnection<Amqp10Owner> {
  readonly session = this
  /** The attached links. */
  readonly links = new Map<ClientLink, LinkOptions>()
  isRabbitmq = true
  nextDeliveryId = 0
  /** The number of further bytes that the broker accepts. */
  windowBytes = Number.POSITIVE_INFINITY
  /** Sets the broker's fields of a new link, or throws to refuse it. */
  onAttach = (_: ClientLink): void => {}
  readonly #waiters = new Map<() => void, () => boolean>()

  get link(): ClientLink | undefined {
    return [...this.links.keys()].at(-1)
  }

  until(isDone: () => boolean): Promise<void> {
    this.flush()
    return new Promise((resolve) => (isDone() ? resolve() : this.#waiters.set(resolve, isDone)))
  }

  wake(): void {
    for (const [resolve, isDone] of this.#waiters) {
      if (!isDone()) continue
      this.#waiters.delete(resolve)
      resolve()
    }
  }

  /** Ends a read from the broker. */
  endTurn(): void {
    this.owner?.turnEnded()
    this.wake()
  }

  deliver(id: number, bytes: Buffer, isSettled = false): void {
    if (this.link === undefined || this.link.credit === 0) throw new Error('the broker has no credit')
    this.link.deliveryCount += 1
    this.owner?.delivered(id, isSettled, bytes, 0, bytes.length)
  }

  async attach(options: LinkOptions): Promise<ClientLink> {
    const link = new ClientLink(this.links.size, options.address, options.isReceiver)
    this.onAttach(link)
    this.links.set(link, options)
    return link
  }

  async detach(link: ClientLink): Promise<void> {
    this.links.delete(link)
  }

  grant(link: ClientLink, credit: number, isDraining = false): void {
    link.limit = link.deliveryCount + credit
    this.write({ kind: 'flow', credit, isDraining })
  }

  echo(): Promise<void> {
    return new Promise((respond) => {
      this.write({ kind: 'call', respond })
      this.flush()
    })
  }

  settle(first: number, last: number, outcome: number): void {
    this.write({ kind: 'disposition', first, last, outcome })
  }

  send(link: ClientLink, buffer: Buffer, _start: number, at: number, end: number): number {
    const next = Math.min(end, at + this.windowBytes)
    this.windowBytes -= next - at
    if (next > at) this.write({ kind: 'transfer', address: link.name, text: buffer.toString('utf8', at, next) })
    if (next === end) this.nextDeliveryId += 1
    return next
  }
}

/** Decodes the arguments of `delivered`. The body must have one frame. */
export function deliveryOf(...[tag, buffer, addressStart, , header, end]: Parameters<ConnectionOwner['delivered']>) {
  const body = header + FRAME_OVERHEAD_BYTES + readU32(buffer, header + 3)
  return {
    tag,
    routingKey: contentRoutingKey(buffer, addressStart),
    properties: new PropertyEditor(buffer, header + FRAME_HEAD_BYTES + 12, body - 1).original,
    body: buffer.toString('latin1', body + FRAME_HEAD_BYTES, end - 1),
  }
}
