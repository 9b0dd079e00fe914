// The load of one protocol in the standby drill, and the record of its messages.
//
// The client publishes numbered messages at a steady pace, and reconnects to the next of its hosts after a failure. It
// acknowledges a message only when `BACKLOG` later ones have been published, so that its queue always has both ready
// and unacknowledged messages that a change of sites could lose.
import { setTimeout as sleep } from 'node:timers/promises'
import { Ledger, type LedgerState } from '@warren/fakes/ledger'
import { type ClientEvents, type Connect, type Delivery, PREFETCH, type Publish } from './protocol-clients.ts'

/** Above the prefetch, so that the acknowledgement of a new message shows that the broker has the earlier ones. */
export const BACKLOG = 3 * PREFETCH
const PACE_MS = 40
const RETRY_MS = 200
/** Some libraries never settle a request whose connection has closed. */
const CONNECT_MS = 10_000
const BODY_BYTES = 500

export interface FlowMessage {
  readonly number: number
  /** When the client received the confirm, which is no earlier than when the broker sent it. */
  confirmedMs: number | undefined
  /** The host through which the message was published. */
  readonly host: string
  deliveries: number
  /** The standby site has reported that it has the acknowledgement. */
  mustNotReturn: boolean
  /** The promoted site may lack the message. A republished copy is a new message, so it is not marked as redelivered. */
  mayBeRepublished: boolean
}

export class ClientFlow {
  readonly protocol: string
  readonly violations: string[] = []
  readonly #ledger = new Ledger<FlowMessage>()
  readonly #connect: Connect
  readonly #ended: Promise<void>
  #hosts: readonly string[]
  #phase: 'publishing' | 'draining' | 'stopped' = 'publishing'
  #lastError: unknown

  constructor(protocol: string, connect: Connect, hosts: readonly string[]) {
    this.protocol = protocol
    this.#connect = connect
    this.#hosts = hosts
    this.#ended = this.#run()
  }

  /** The number of the last message. */
  get published(): number {
    return this.#ledger.size
  }

  /** The reason why the client last failed to connect or publish. */
  get lastError(): unknown {
    return this.#lastError
  }

  messages(): readonly (FlowMessage & LedgerState)[] {
    return [...this.#ledger.values()]
  }

  /** Later connections go to these hosts, as after a change of a DNS record. */
  useHosts(hosts: readonly string[]): void {
    this.#hosts = hosts
  }

  /** Stops publishing, and acknowledges every delivery from now on. */
  drain(): void {
    this.#phase = 'draining'
  }

  stop(): Promise<void> {
    this.#phase = 'stopped'
    return this.#ended
  }

  async #run(): Promise<void> {
    for (let attempt = 0; this.#phase !== 'stopped'; attempt += 1) {
      await this.#useConnection(this.#hosts[attempt % this.#hosts.length] ?? '').catch((error: unknown) => {
        this.#lastError = error
      })
      await sleep(RETRY_MS)
    }
  }

  async #useConnection(host: string): Promise<void> {
    const ended = new AbortController()
    const unacked: Delivery[] = []
    const events: ClientEvents = {
      delivered: (delivery) => {
        if (ended.signal.aborted) return
        this.#checkDelivery(delivery)
        unacked.push(delivery)
      },
      failed: () => ended.abort(),
      onClose: (close) => {
        // Closing a broken connection throws in some libraries, and rejects in others.
        const closeQuietly = (): void =>
          void Promise.resolve()
            .then(close)
            .catch(() => undefined)
        if (ended.signal.aborted) closeQuietly()
        else ended.signal.addEventListener('abort', closeQuietly)
      },
    }

    try {
      const tooLate = sleep(CONNECT_MS, undefined, { signal: ended.signal })
      const publish = await Promise.race([this.#connect(host, events), tooLate])
      if (publish === undefined) throw new Error(`${host} did not accept the client within ${CONNECT_MS} ms`)

      while (!ended.signal.aborted && this.#phase !== 'stopped') {
        if (this.#phase === 'publishing') this.#publish(publish, host)
        this.#acknowledge(unacked)
        await sleep(PACE_MS)
      }
    } finally {
      ended.abort()
    }
  }

  #publish(publish: Publish, host: string): void {
    const number = this.published + 1
    const facts = { number, host, confirmedMs: undefined, deliveries: 0, mustNotReturn: false, mayBeRepublished: false }
    const message = this.#ledger.add(String(number), facts)
    publish(String(number).padEnd(BODY_BYTES)).then(
      () => {
        message.isConfirmed = true
        message.confirmedMs = Date.now()
      },
      (error: unknown) => {
        this.#lastError = error
      },
    )
  }

  #checkDelivery({ body, isRedelivered }: Delivery): void {
    const message = this.#ledger.get(body.trimEnd())
    const name = `${this.protocol} message ${message.number}`
    if (message.mustNotReturn) this.violations.push(`${name} came back, but was acknowledged before the lag`)
    const needsMark = message.deliveries > 0 && !message.mayBeRepublished
    if (needsMark && isRedelivered === false) this.violations.push(`${name} is not marked as redelivered`)
    message.deliveries += 1
  }

  #acknowledge(unacked: Delivery[]): void {
    const lastNumber = this.#phase === 'draining' ? this.published : this.published - BACKLOG
    while (unacked[0] !== undefined) {
      const message = this.#ledger.get(unacked[0].body.trimEnd())
      if (message.number > lastNumber) return
      unacked.shift()?.ack()
      message.isSettled = true
    }
  }
}
