/**
 * Sends this node's spans to a collector, one batch at a time. If the collector is slow, down or refuses them, spans
 * wait in a bounded buffer. The rest are dropped and counted, with one log line per outage. Exporting never delays a
 * message.
 */
import type { Span, SpanSink } from '@warren/broker'
import { type TracingConfig, VERSION } from '@warren/config'
import { errorMessage, type Log, type NodeName } from '@warren/kernel'
import { Collector, type CollectorAnswer } from './collector.ts'
import { encodeJson } from './otlp-json.ts'
import { encodeProtobuf } from './otlp-protobuf.ts'
import type { Sender } from './sender.ts'

/** About 10 MB. */
const WAITING_MAX = 8_192
/** A batch of this size is encoded in a few milliseconds, during which clients wait. */
const BATCH_MAX = 256
const GATHERING_MS = 1_000
const ATTEMPTS_MAX = 5
const PAUSE_MS = 1_000
const QUOTED_LENGTH_MAX = 200
/** How long a stopping node tries to send the remaining spans. */
const STOP_TIMEOUT_MS = 2_000

interface SpanCounts {
  readonly sent: number
  readonly lost: number
}

interface SpanExporterOptions {
  readonly config: TracingConfig
  readonly sender: Sender
  readonly log: Log
  /** Replaces the one-second intervals in tests. */
  readonly pauseMs?: number
}

export class SpanExporter implements SpanSink {
  readonly counts = { sent: 0, lost: 0 }
  readonly #options: SpanExporterOptions
  readonly #pauseMs: number
  #collector: Collector | undefined = undefined
  #waiting: Span[] = []
  #sending: Promise<void> | undefined = undefined
  /** Ends the current pause early. */
  #endPause: (() => void) | undefined = undefined
  #isStopping = false
  /** Set when the node stops and the collector does not respond. */
  #hasGivenUp = false
  /** Spans lost since the outage was logged, or undefined while there is no outage. */
  #lostInOutage: number | undefined = undefined

  constructor(options: SpanExporterOptions) {
    this.#options = options
    this.#pauseMs = options.pauseMs ?? PAUSE_MS
  }

  take(span: Span): void {
    const isFull = this.#waiting.length >= WAITING_MAX
    if (isFull) this.#outageBegan('the span buffer is full')
    if (isFull || this.#isStopping) {
      this.#lose(1)
      return
    }
    this.#waiting.push(span)
    this.#sending ??= this.#send()
  }

  lost(): void {
    this.#lose(1)
  }

  /** Sends the remaining spans, if that is quick. */
  async stop(): Promise<void> {
    this.#isStopping = true
    this.#endPause?.()
    const deadline = setTimeout(() => {
      this.#hasGivenUp = true
      this.#collector?.close() // Aborts the request in progress.
    }, STOP_TIMEOUT_MS)
    await this.#sending
    clearTimeout(deadline)
    this.#collector?.close()
  }

  async #send(): Promise<void> {
    await this.#pause(Math.min(GATHERING_MS, this.#pauseMs))
    while (this.#waiting.length > 0 && !this.#hasGivenUp) {
      const batch = this.#waiting.slice(0, BATCH_MAX)
      this.#waiting = this.#waiting.slice(BATCH_MAX)
      await this.#sendBatch(batch).catch((error: unknown) => {
        // Spans contain text from clients, and a failure to encode them must not stop the node.
        this.#outageBegan(errorMessage(error))
        this.#lose(batch.length)
      })
      if (this.#waiting.length < BATCH_MAX) await this.#pause(Math.min(GATHERING_MS, this.#pauseMs))
    }
    this.#lose(this.#waiting.length)
    this.#waiting = []
    this.#sending = undefined
  }

  async #sendBatch(batch: readonly Span[]): Promise<void> {
    const { config, sender } = this.#options
    const body = config.isJson ? encodeJson(batch, sender) : encodeProtobuf(batch, sender)
    for (let attempt = 1; ; attempt += 1) {
      const answer = await this.#ask(body)
      if (answer.kind === 'taken') {
        // OTLP forbids sending the rejected spans of a partial success again.
        const rejected = Math.min(batch.length, Math.max(0, answer.rejectedSpans))
        this.counts.sent += batch.length - rejected
        if (rejected === 0) this.#outageEnded()
        else
          this.#outageBegan(
            `the collector rejected ${rejected} of ${batch.length} spans: ${answer.errorMessage.slice(0, QUOTED_LENGTH_MAX)}`,
          )
        this.#lose(rejected)
        return
      }
      this.#outageBegan(answer.reason)
      if (answer.kind === 'refused' || attempt === ATTEMPTS_MAX || this.#isStopping) {
        this.#hasGivenUp = this.#isStopping
        this.#lose(batch.length)
        return
      }
      // Jitter, so that the nodes do not all retry at once.
      await this.#pause(Math.max(answer.afterMs, this.#pauseMs * 2 ** (attempt - 1) * (0.5 + Math.random())))
    }
  }

  /** The TLS files are read only when there is something to send. */
  async #ask(body: Uint8Array): Promise<CollectorAnswer> {
    try {
      this.#collector ??= new Collector(this.#options.config)
    } catch (error) {
      return { kind: 'refused', reason: errorMessage(error) }
    }
    return this.#collector.send(body)
  }

  #pause(ms: number): Promise<void> {
    if (this.#isStopping) return Promise.resolve()
    return new Promise((resolve) => {
      const over = (): void => {
        clearTimeout(timer)
        this.#endPause = undefined
        resolve()
      }
      const timer = setTimeout(over, ms)
      this.#endPause = over
    })
  }

  #lose(spans: number): void {
    this.counts.lost += spans
    if (this.#lostInOutage !== undefined) this.#lostInOutage += spans
  }

  #outageBegan(reason: string): void {
    if (this.#lostInOutage !== undefined) return
    this.#lostInOutage = 0
    const { config, log } = this.#options
    log.warn('trace export failed: spans may be dropped', { address: config.shownAddress, reason })
  }

  #outageEnded(): void {
    if (this.#lostInOutage === undefined || this.#waiting.length > WAITING_MAX / 2) return
    this.#options.log.info('trace export resumed', { lost: this.#lostInOutage })
    this.#lostInOutage = undefined
  }
}

export interface SpanOutlet extends SpanSink {
  readonly counts: SpanCounts
  stop(): Promise<void>
}

/** Returns the exporter, or a sink that drops spans with a warning if no collector is configured. */
export function openExporter(
  config: TracingConfig | undefined,
  { name, log }: { readonly name: NodeName; readonly log: Log },
): SpanOutlet {
  if (config === undefined) return new NoCollector(log)
  const attributes = { 'service.version': VERSION, 'service.instance.id': name, ...config.attributes }
  return new SpanExporter({ config, log, sender: { name: 'warren', version: VERSION, attributes } })
}

/** Warns once that a policy enables tracing although no collector is configured. */
class NoCollector implements SpanOutlet {
  readonly counts = { sent: 0, lost: 0 }
  readonly #log: Log

  constructor(log: Log) {
    this.#log = log
  }

  take(): void {
    this.lost()
  }

  lost(): void {
    if (this.counts.lost === 0)
      this.#log.warn('tracing is enabled for a queue, but otlp.endpoint is not set: spans are dropped')
    this.counts.lost += 1
  }

  async stop(): Promise<void> {}
}
