/** Applies the rate limits of a connection's user and vhost to its publishes, before they are accepted (METER-1). */
import { FlowGate, limitReachedText, type MeterWaiter, type PublishMeter, type PublishMeters } from '@warren/resources'

interface ThrottledConnection {
  readonly vhost: string
  readonly user: string
  waitAtGate(gate: FlowGate): void
}

export class RateThrottle {
  readonly #all: PublishMeters
  readonly #connection: ThrottledConnection
  /** The meters that apply, as of `#generation`. */
  #meters: readonly PublishMeter[] = []
  #generation = 0
  /** The publishes that wait, at most one for each channel. Created on first use. */
  #waiting: Map<MeterWaiter, PublishMeter> | undefined = undefined

  constructor(meters: PublishMeters, connection: ThrottledConnection) {
    this.#all = meters
    this.#connection = connection
  }

  /** Whether the connection's user or vhost has a rate limit. */
  get isLimited(): boolean {
    return this.#all.of(this.#connection.vhost, this.#connection.user).length > 0
  }

  /** The limit for which a publish waits. Undefined if none waits. */
  get reason(): string | undefined {
    const [meter] = this.#waiting?.values() ?? []
    return meter && limitReachedText(meter.owner, ...meter.reachedLimit, this.#connection.vhost)
  }

  /** Hot. Counts a publish and returns true, unless it has to `wait`. */
  tryPass(messages: number, bytes: number): boolean {
    if (this.#generation !== this.#all.generation) {
      this.#generation = this.#all.generation
      this.#meters = this.#all.of(this.#connection.vhost, this.#connection.user)
    }

    const meters = this.#meters
    for (let i = 0; i < meters.length; i += 1) if (meters[i]?.isOpen() === false) return false
    for (let i = 0; i < meters.length; i += 1) meters[i]?.count(messages, bytes)
    return true
  }

  /**
   * Follows a `tryPass` that has failed. Stops reading from the connection, and calls `passed` once the publish has been
   * counted: never during this call, and not if the connection closes first.
   */
  wait(messages: number, bytes: number, passed: () => void): void {
    const gate = new FlowGate()
    gate.shut()
    this.#connection.waitAtGate(gate)
    const resume = (): void => {
      passed()
      gate.open()
    }
    this.#passInTurn(this.#meters, { messages, bytes, passed: resume }, false)
  }

  close(): void {
    for (const [waiter, meter] of this.#waiting ?? []) meter.forget(waiter)
    this.#waiting = undefined
  }

  /** Until the publish `hasWaited`, it waits at the last meter even if that has been refilled since `tryPass`. */
  #passInTurn(meters: readonly PublishMeter[], publish: MeterWaiter, hasWaited: boolean): void {
    const [meter, ...others] = meters
    if (meter === undefined) {
      publish.passed()
      return
    }
    if ((hasWaited || others.length > 0) && meter.isOpen()) {
      meter.count(publish.messages, publish.bytes)
      this.#passInTurn(others, publish, hasWaited)
      return
    }

    const passed = (): void => {
      const isWanted = this.#waiting?.delete(waiter) === true
      if (isWanted) this.#passInTurn(others, publish, true)
    }
    const waiter = { ...publish, passed }
    this.#waiting ??= new Map()
    this.#waiting.set(waiter, meter)
    meter.wait(waiter)
  }
}
