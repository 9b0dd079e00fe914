/** Who takes the spans of a node: its exporter, or nobody, who says so. */
import type { SpanSink } from '@warren/broker'
import type { TracingConfig } from '@warren/config'
import { VERSION } from '@warren/config'
import type { Log, NodeName } from '@warren/kernel'
import { type SpanCounts, SpanExporter } from './span-exporter.ts'

export interface SpanOutlet extends SpanSink {
  readonly counts: SpanCounts
  stop(): Promise<void>
}

export function openExporter(
  config: TracingConfig | undefined,
  { name, log }: { readonly name: NodeName; readonly log: Log },
): SpanOutlet {
  if (config === undefined) return new NoCollector(log)
  const attributes = { 'service.version': VERSION, 'service.instance.id': name, ...config.attributes }
  return new SpanExporter({ config, log, sender: { name: 'warren', version: VERSION, attributes } })
}

/** A policy wants traces, and the configuration names no collector: whoever looks for them finds out why there are none. */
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
    if (this.counts.lost === 0) this.#log.warn('a queue is traced, but otlp.endpoint names no collector for its spans')
    this.counts.lost += 1
  }

  async stop(): Promise<void> {}
}
