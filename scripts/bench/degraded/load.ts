// The clients of the benchmark of degraded nodes.
import { setTimeout as sleep } from 'node:timers/promises'
import { median } from '@warren/testkit/operator'
import { type ConfirmChannel, connect } from 'amqplib'

const FILL_BATCH = 500

export interface Rate {
  readonly perSecond: number
  readonly bytes: number
}

export interface Confirms {
  /** A message without a confirm counts with its age. */
  readonly medianMs: number
  readonly p90Ms: number
  /** The longest time without a confirm. */
  readonly gapMs: number
  readonly nacks: number
}

interface Publish {
  readonly sentMs: number
  confirmedMs?: number
  isNacked?: boolean
}

/** A degraded broker may not answer a close, so disposing of the channel destroys its socket. */
async function openChannel(uri: string): Promise<ConfirmChannel & Disposable> {
  const ended = new AbortController()
  const socketOptions = { noDelay: true, signal: ended.signal }
  const connection = (await connect(uri, socketOptions)).on('error', () => undefined)
  const channel = (await connection.createConfirmChannel()).on('error', () => undefined)
  return Object.assign(channel, { [Symbol.dispose]: () => ended.abort() })
}

/** Declares a durable queue that the node at `uri` leads. */
export async function declare(uri: string, queue: string, args: Readonly<Record<string, unknown>>): Promise<void> {
  using channel = await openChannel(uri)
  await channel.assertQueue(queue, { arguments: { 'x-queue-leader-locator': 'client-local', ...args } })
}

export async function fill(
  uri: string,
  queue: string,
  { count, bytes }: { count: number; bytes: number },
): Promise<void> {
  using channel = await openChannel(uri)
  for (let sent = 1; sent <= count; sent += 1) {
    channel.sendToQueue(queue, Buffer.alloc(bytes), { persistent: true })
    if (sent % FILL_BATCH === 0 || sent === count) await channel.waitForConfirms()
  }
}

/** Publishes persistent messages at a fixed rate, whether or not they are confirmed. */
export class SteadyPublisher implements Disposable {
  readonly #publishes: Publish[] = []
  readonly #channel: ConfirmChannel & Disposable
  readonly #timer: NodeJS.Timeout

  private constructor(channel: ConfirmChannel & Disposable, queue: string, { perSecond, bytes }: Rate) {
    this.#channel = channel
    const body = Buffer.alloc(bytes)
    const startMs = performance.now()
    this.#timer = setInterval(() => {
      const due = ((performance.now() - startMs) * perSecond) / 1000
      while (this.#publishes.length < Math.round(due)) this.#publish(queue, body)
    }, 1000 / perSecond)
  }

  static async start(uri: string, queue: string, rate: Rate): Promise<SteadyPublisher> {
    return new SteadyPublisher(await openChannel(uri), queue, rate)
  }

  /** Reports on the next milliseconds, or on the time until a promise resolves. */
  async measure(duration: number | Promise<unknown>): Promise<Confirms> {
    const startMs = performance.now()
    await (typeof duration === 'number' ? sleep(duration) : duration)
    const endMs = performance.now()
    const sent = this.#publishes.filter(({ sentMs }) => sentMs >= startMs)
    const times = this.#publishes.map(({ confirmedMs = 0 }) => confirmedMs).filter((timeMs) => timeMs > startMs)
    times.sort((one, other) => one - other)
    const waitsMs = sent
      .map(({ sentMs, confirmedMs = endMs }) => confirmedMs - sentMs)
      .sort((one, other) => one - other)
    return {
      medianMs: median(waitsMs),
      p90Ms: waitsMs[Math.floor(0.9 * waitsMs.length)] ?? 0,
      gapMs: Math.max(...[...times, endMs].map((timeMs, index) => timeMs - (times[index - 1] ?? startMs))),
      nacks: sent.filter(({ isNacked }) => isNacked).length,
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
    this.#channel[Symbol.dispose]()
  }

  #publish(queue: string, body: Buffer): void {
    const publish: Publish = { sentMs: performance.now() }
    this.#publishes.push(publish)
    try {
      this.#channel.sendToQueue(queue, body, { persistent: true }, (error) => {
        if (error) publish.isNacked = true
        else publish.confirmedMs = performance.now()
      })
    } catch {
      publish.isNacked = true // The broker has closed the channel.
    }
  }
}
