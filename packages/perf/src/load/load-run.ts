/** One load run: declares, connects, reports every second, and always cleans up afterwards. */
import { present, TIMER_MS_MAX } from '@warren/kernel'
import { AmqpConnection } from '../client/amqp-connection.ts'
import type { LoadError } from '../client/load-error.ts'
import type { AmqpUri } from '../options/amqp-uri.ts'
import type { LoadOptions } from '../options/parse-options.ts'
import { Measurements } from '../report/measurements.ts'
import type { Report } from '../report/report.ts'
import { LoadConsumer } from './consumer.ts'
import { LoadPublisher } from './publisher.ts'
import { Topology } from './topology.ts'

const SECOND_MS = 1000
const PACE_MS = 1
const WATCH_MS = 10
/**
 * After a second without activity following the last publish, missing messages count as dropped. The second is counted
 * in watches, because a stalled process has not read the deliveries that wait in its sockets.
 */
const QUIET_WATCHES_MAX = SECOND_MS / WATCH_MS
const RING_BYTES_MIN = 65536
const RING_BYTES_MAX = 524288
const RINGS_BYTES = 67108864 // The total for all rings, unless RING_BYTES_MIN requires more.

export class LoadRun {
  readonly #options: LoadOptions
  readonly #report: Report
  readonly #second = new Measurements()
  readonly #total = new Measurements()
  readonly #run = Math.floor(Math.random() * 0xffffffff)
  #publishers: readonly LoadPublisher[] = []
  #consumers: readonly LoadConsumer[] = []
  readonly #timers: NodeJS.Timeout[] = []
  /** Aborts the setup if the run is stopped before measuring begins. */
  readonly #preparation = new AbortController()
  readonly #connections: AmqpConnection[] = []
  #stop: () => void = () => this.#preparation.abort()
  #fail: (error: LoadError) => void = () => {}
  #startMs = 0
  #secondMs = 0
  /** The time of the last publish, confirm or delivery. `#activeCount` is their total at that time. */
  #activeMs = 0
  #activeCount = 0
  #quietWatches = 0

  constructor(options: LoadOptions, report: Report) {
    this.#options = options
    this.#report = report
  }

  /** Runs until the configured end or `stop`. After a failure, prints the summary and throws a `LoadError`. */
  async run(): Promise<void> {
    const topology = await Topology.prepare(this.#options, this.#preparation.signal)
    try {
      await this.#measure()
    } finally {
      for (const timer of this.#timers) clearInterval(timer)
      this.#preparation.abort() // Aborts logins that are still pending after another one failed.
      await Promise.all([...this.#publishers, ...this.#consumers, ...this.#connections].map((each) => each.close()))
      const problem = await topology.remove()
      if (problem !== undefined) this.#report.notice(`could not delete the queues of this run: ${problem.message}`)
    }
  }

  /** Ends the run early; `run` then finishes as usual. */
  stop(): void {
    this.#stop()
  }

  async #measure(): Promise<void> {
    const failed = new Promise<never>((_, reject) => {
      this.#fail = reject
    })
    failed.catch(() => undefined) // The races below handle the rejection.
    await Promise.race([this.#open(), failed])
    const stopped = new Promise<void>((resolve) => {
      this.#stop = resolve
    })
    this.#report.begin(this.#options)
    const cpu = process.cpuUsage()
    this.#startMs = performance.now()
    this.#secondMs = this.#startMs
    this.#activeMs = this.#startMs
    try {
      await Promise.race([Promise.all(this.#consumers.map((consumer) => consumer.start())), failed])
      for (const publisher of this.#publishers) publisher.start()
      this.#startTimers()
      await Promise.race([stopped, failed])
    } finally {
      const endMs = this.#isUnbounded() ? performance.now() : this.#activeMs
      for (const publisher of this.#publishers) publisher.stop()
      // Report the last partial second, unless it is too short to give a meaningful rate.
      if (performance.now() - this.#secondMs > SECOND_MS / 2) this.#reportSecond()
      this.#total.addAll(this.#second)
      const { user, system } = process.cpuUsage(cpu)
      const coreShare = (user + system) / 1000 / (performance.now() - this.#startMs)
      this.#report.summary((endMs - this.#startMs) / SECOND_MS, this.#total, coreShare)
    }
  }

  async #open(): Promise<void> {
    const { publishers, consumers, publishUris, consumeUris } = this.#options
    const onFailed = (error: LoadError): void => this.#fail(error)
    this.#consumers = await this.#opened(consumers, consumeUris, 'consumer', (connection, i) =>
      LoadConsumer.open(connection, {
        queues: shareOf(this.#options.queues, i, consumers),
        autoAck: this.#options.autoAck,
        prefetch: this.#options.prefetch,
        multipleAck: this.#options.multipleAck,
        run: this.#run,
        measurements: this.#second,
        onFailed,
      }),
    )
    this.#publishers = await this.#opened(publishers, publishUris, 'publisher', (connection, i) =>
      LoadPublisher.open(connection, {
        exchange: this.#options.exchange,
        routingKeys: this.#routingKeys(i),
        bodyBytes: this.#options.bodyBytes,
        persistent: this.#options.persistent,
        hasProperties: this.#options.hasProperties,
        run: this.#run,
        ringBytes: Math.max(RING_BYTES_MIN, Math.min(RING_BYTES_MAX, Math.floor(RINGS_BYTES / publishers))),
        confirmWindow: this.#options.confirmWindow,
        rate: this.#options.ratePerPublisher,
        messages: this.#messagesOf(i),
        measurements: this.#second,
        onFailed,
      }),
    )
  }

  /** Opens `count` connections round-robin over `uris` and passes each to `open`. */
  #opened<T>(
    count: number,
    uris: readonly AmqpUri[],
    role: string,
    open: (connection: AmqpConnection, index: number) => Promise<T>,
  ): Promise<readonly T[]> {
    const each = async (index: number): Promise<T> => {
      const uri = present(uris[index % uris.length], 'no broker address')
      const connection = await AmqpConnection.open(uri, `warren-perf ${role} ${index + 1}`, this.#preparation.signal)
      this.#connections.push(connection)
      return open(connection, index)
    }
    return Promise.all(Array.from({ length: count }, (_, index) => each(index)))
  }

  #routingKeys(publisher: number): readonly string[] {
    const { routingKey, queues, publishers } = this.#options
    return routingKey === undefined ? shareOf(queues, publisher, publishers) : [routingKey]
  }

  /** One publisher's share of `--messages`. The first publishers take the remainder. */
  #messagesOf(publisher: number): number {
    const { messages, publishers } = this.#options
    if (messages === 0) return Number.POSITIVE_INFINITY
    return Math.floor(messages / publishers) + (publisher < messages % publishers ? 1 : 0)
  }

  #startTimers(): void {
    this.#timers.push(setInterval(() => this.#reportSecond(), SECOND_MS))
    if (this.#options.ratePerPublisher > 0) {
      this.#timers.push(
        setInterval(() => {
          for (const publisher of this.#publishers) publisher.pump()
        }, PACE_MS),
      )
    }
    if (this.#options.timeMs > 0) this.#stopAfter(this.#options.timeMs)
    if (this.#options.messages > 0) this.#timers.push(setInterval(() => this.#watch(), WATCH_MS))
  }

  #stopAfter(delayMs: number): void {
    const next = (): void => (delayMs > TIMER_MS_MAX ? this.#stopAfter(delayMs - TIMER_MS_MAX) : this.#stop())
    this.#timers.push(setTimeout(next, Math.min(delayMs, TIMER_MS_MAX)))
  }

  #reportSecond(): void {
    const nowMs = performance.now()
    this.#report.second((nowMs - this.#startMs) / SECOND_MS, (nowMs - this.#secondMs) / SECOND_MS, this.#second)
    this.#total.addAll(this.#second)
    this.#second.reset()
    this.#secondMs = nowMs
  }

  /** Stops a run with `--messages` once all messages have arrived or the rest count as dropped. */
  #watch(): void {
    const nowMs = performance.now()
    const published = this.#total.published + this.#second.published
    const delivered = this.#total.delivered + this.#second.delivered
    const settled = this.#total.confirmed + this.#second.confirmed + this.#total.nacked + this.#second.nacked
    this.#quietWatches += 1
    if (published + delivered + settled !== this.#activeCount) {
      this.#activeCount = published + delivered + settled
      this.#activeMs = nowMs
      this.#quietWatches = 0
    }
    if (this.#publishers.length === 0) {
      if (delivered >= this.#options.messages) this.#stop()
      return
    }
    if (!this.#publishers.every((publisher) => publisher.isDone)) return
    const own = delivered - this.#total.foreign - this.#second.foreign
    const isAllDelivered = this.#options.exchange === '' && own >= published
    if (this.#consumers.length === 0 || isAllDelivered || this.#quietWatches > QUIET_WATCHES_MAX) this.#stop()
  }

  /** Whether the run's duration ends now, instead of at the last message. */
  #isUnbounded(): boolean {
    return this.#options.messages === 0 || this.#activeCount === 0
  }
}

/** The queues of publisher or consumer `index`. It gets several only if there are more queues than `members`. */
export function shareOf(queues: readonly string[], index: number, members: number): readonly string[] {
  if (members >= queues.length) return queues.slice(index % queues.length, (index % queues.length) + 1)
  return queues.filter((_, queue) => queue % members === index)
}
