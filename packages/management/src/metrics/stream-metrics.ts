/** Metrics of the streams that this node leads, of their consumer groups, and of this node's stream protocol clients. */
import { groupLags, localStreamClients, type Place, queueNumbers } from '@warren/operations'
import { familyLines, type Labels, labelText, metrics, type Subjects, tableLines } from './exposition.ts'

type Sizes = Readonly<Record<'segments' | 'diskBytes', number>>
type Lags = Readonly<Record<'lag' | 'lag_seconds' | 'missed', number>>
type Labelled<Subject> = readonly (readonly [Labels, Subject])[]

const SIZES = metrics<Sizes>('gauge', {
  stream_segments: ['Number of segment files', (one) => one.segments],
  // Specific to Warren, like the metrics of groups.
  stream_disk_bytes: ['Size of the segment files', (one) => one.diskBytes],
})
const CONSUMER_LAG = metrics<number>('gauge', {
  stream_consumer_max_offset_lag: ['Maximum offset lag of connected stream protocol consumers', (lag) => lag],
})
const GROUP_LAGS = metrics<Lags>('gauge', {
  stream_group_lag_messages: ['Messages that a consumer group has not processed', (one) => one.lag],
  stream_group_lag_seconds: [
    'Age of the oldest message that a consumer group has not processed',
    (one) => one.lag_seconds,
  ],
  stream_group_missed_messages: [
    'Messages that retention removed before a consumer group read them',
    (one) => one.missed,
  ],
})

/** RabbitMQ's names for the response codes of the stream protocol. */
const ERRORS: Readonly<Record<number, string>> = {
  2: 'stream_does_not_exist',
  3: 'subscription_id_already_exists',
  4: 'subscription_id_does_not_exist',
  5: 'stream_already_exists',
  6: 'stream_not_available',
  7: 'sasl_mechanism_not_supported',
  8: 'authentication_failure',
  11: 'sasl_authentication_failure_loopback',
  12: 'vhost_access_failure',
  13: 'unknown_frame',
  14: 'frame_too_large',
  15: 'internal_error',
  16: 'access_refused',
  17: 'precondition_failed',
  18: 'publisher_does_not_exist',
}

const STREAM_FAMILIES = ['stream_metrics', 'stream_consumer_metrics', 'stream_group_metrics'] as const

interface StreamMetricsOptions {
  readonly prefix: string
  /** Otherwise sizes are summed, and each lag is the highest. */
  readonly isPerObject: boolean
  readonly families?: readonly string[]
  readonly vhosts?: readonly string[]
}

/** A metric without a subject is omitted, so a node without streams adds nothing. */
export async function streamLines(place: Place, options: StreamMetricsOptions): Promise<readonly string[]> {
  const { prefix, isPerObject, families = STREAM_FAMILIES, vhosts = [] } = options
  const hasColumn = (vhost: string): boolean => vhosts.length === 0 || vhosts.includes(vhost)
  const led = [...place.app.metadata.streams()].filter(
    (queue) => queue.leader === place.node.id && queue.state === 'running' && hasColumn(queue.vhost),
  )
  const subjects = <Subject>(
    all: Labelled<Subject>,
    merge: (one: Subject, other: Subject) => Subject,
  ): Subjects<Subject> =>
    Array.from(
      Map.groupBy(all, ([labels]) => (isPerObject ? labelText(labels) : '')),
      ([labels, some]) => ({
        labels,
        subject: some.map(([, subject]) => subject).reduce((one, other) => merge(one, other)),
      }),
    )
  const numbers = await queueNumbers(place, families.includes('stream_metrics') ? led : [], {
    contents: false,
    warnings: [],
  })
  const sizes = led.flatMap(({ uid, vhost, name }) => {
    const stream = numbers.get(uid)?.stream
    return stream === undefined ? [] : [[{ vhost, queue: name }, stream] as const]
  })
  const clients = families.includes('stream_consumer_metrics') ? localStreamClients(place) : []
  const consumers = clients.flatMap(({ facts: { vhost }, consumers: own }) =>
    hasColumn(vhost) ? own.map(({ stream, offsetLag }) => [{ vhost, queue: stream }, offsetLag] as const) : [],
  )
  const groups = await groupLags(place, families.includes('stream_group_metrics') ? led : [])
  const lags = groups.map((one) => [{ vhost: one.vhost, queue: one.stream, group: one.group }, one] as const)
  return [
    ...tableLines(prefix, SIZES, subjects<Sizes>(sizes, addSizes)),
    ...tableLines(prefix, CONSUMER_LAG, subjects(consumers, Math.max)),
    ...tableLines(prefix, GROUP_LAGS, subjects<Lags>(lags, highestLags)),
  ]
}

function addSizes(one: Sizes, other: Sizes): Sizes {
  return { segments: one.segments + other.segments, diskBytes: one.diskBytes + other.diskBytes }
}

function highestLags(one: Lags, other: Lags): Lags {
  return {
    lag: Math.max(one.lag, other.lag),
    lag_seconds: Math.max(one.lag_seconds, other.lag_seconds),
    missed: one.missed + other.missed,
  }
}

/** Nothing until a stream client has received an error. */
export function* streamErrorLines(prefix: string, counts: ReadonlyMap<number, number>): Iterable<string> {
  if (counts.size === 0) return
  for (const [code, name] of Object.entries(ERRORS)) {
    const help = `Stream protocol errors with code ${code}`
    const sample = { labels: labelText({ protocol: 'stream' }), value: counts.get(Number(code)) ?? 0 }
    yield* familyLines(prefix, { name: `global_stream_error_${name}_total`, type: 'counter', help }, [sample])
  }
}
