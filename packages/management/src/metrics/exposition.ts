/** The Prometheus text format, version 0.0.4. It is generated line by line, because it is long with many queues. */
import type { Histogram } from '@warren/broker'
import { escapeControls } from '@warren/kernel'

export type MetricType = 'counter' | 'gauge' | 'untyped' | 'histogram' | 'summary'

type Named = { readonly name: string; readonly type: MetricType; readonly help: string }

export interface Metric<Subject> {
  /** Without the prefix of the endpoint. */
  readonly name: string
  readonly type: MetricType
  readonly help: string
  readonly value: (subject: Subject) => number
  /** The count of a summary, whose sum is `value`. */
  readonly count?: (subject: Subject) => number
}

export type Subjects<Subject> = readonly { readonly labels: string; readonly subject: Subject }[]

/** Declares metrics of one type, by name. */
export function metrics<Subject>(
  type: MetricType,
  table: Readonly<Record<string, readonly [help: string, value: (subject: Subject) => number]>>,
): Metric<Subject>[] {
  return Object.entries(table).map(([name, [help, value]]) => ({ name, type, help, value }))
}

export interface Sample {
  /** `{queue="q"}`, or nothing. */
  readonly labels: string
  readonly value: number
}

export type Labels = Readonly<Record<string, string>>

export function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`)
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

/**
 * The format has no escape for control characters, so a label has the text `\u001b` in place of one. A name that has
 * such a text gets its backslash replaced likewise, because two names must not share a label.
 */
function escaped(value: string): string {
  const visible = escapeControls(value.replaceAll('\\u00', '\\u005cu00'))
  return visible.replace(/["\\\n]/g, (character) => (character === '\n' ? '\\n' : `\\${character}`))
}

export function* familyLines(prefix: string, { name, type, help }: Named, samples: Iterable<Sample>): Iterable<string> {
  const whole = `${prefix}${name}`
  yield `# TYPE ${whole} ${type}\n# HELP ${whole} ${help}\n`
  for (const { labels, value } of samples) yield `${whole}${labels} ${value}\n`
}

/** Values are divided by `unit`: 1000 if the histogram counts milliseconds and the metric is in seconds. */
export function* histogramLines(
  prefix: string,
  { name, help, unit }: Omit<Named, 'type'> & { readonly unit: number },
  histograms: readonly (readonly [Labels, Histogram])[],
): Iterable<string> {
  yield* familyLines(prefix, { name, help, type: 'histogram' }, [])
  for (const [labels, { bounds, counts, sum }] of histograms) {
    let count = 0
    for (const [index, inBucket] of counts.entries()) {
      const bound = bounds[index]
      count += inBucket
      const le = bound === undefined ? '+Inf' : String(bound / unit)
      yield `${prefix}${name}_bucket${labelText({ ...labels, le })} ${count}\n`
    }
    yield `${prefix}${name}_sum${labelText(labels)} ${sum / unit}\n`
    yield `${prefix}${name}_count${labelText(labels)} ${count}\n`
  }
}

/** One sample for each subject. */
export function* tableLines<Subject>(
  prefix: string,
  table: readonly Metric<Subject>[],
  subjects: Subjects<Subject>,
): Iterable<string> {
  if (subjects.length === 0) return
  for (const metric of table) {
    const { name, value, count } = metric
    yield* familyLines(prefix, metric, [])
    for (const { labels, subject } of subjects) {
      if (count === undefined) yield `${prefix}${name}${labels} ${value(subject)}\n`
      else yield `${prefix}${name}_sum${labels} ${value(subject)}\n${prefix}${name}_count${labels} ${count(subject)}\n`
    }
  }
}
