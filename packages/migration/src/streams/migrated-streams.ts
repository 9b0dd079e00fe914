/** Visits the streams of a migration in turn, to copy them or to report how far they are. */
import { errorMessage, fail, type QueueName, type VhostName } from '@warren/kernel'
import { isStream, type Metadata, roleOf } from '@warren/model'
import type { Place } from '@warren/operations'
import { type BrokerAddress, parseBrokerAddress } from '@warren/shovel'
import type { RabbitmqApi, RabbitmqQueue } from '../rabbitmq/rabbitmq-api.ts'
import { keyOf, type NamedQueue } from '../state/migration-exchanges.ts'
import type { MigrationRecord } from '../state/migration-record.ts'
import { exclusionBy } from '../state/migration-request.ts'
import { StreamCopy } from './stream-copy.ts'
import { NoReplicaError, StreamSource } from './stream-source.ts'

/** A stream with a backlog gives way to the next after this time. */
const TURN_MS = 3_000

const COPIED =
  'is copied to Warren, but not back. Move its consumers first, and its publishers when status shows nothing left to copy. Offsets and times change; stored offsets are translated. Filter values that stream clients have set are lost.'
const COPIED_WITHOUT_OFFSETS =
  'is copied to Warren, but not back, and without its stored offsets and publisher ids, which this release of RabbitMQ cannot list. Its consumers start on Warren like new ones, unless you upgrade RabbitMQ first. Offsets and times change.'
const NOT_RETURNED = 'is not copied back: the messages that were published on Warren stay there.'
const NO_STREAM_LISTENER =
  'RabbitMQ has no stream listener for this kind of connection: run rabbitmq-plugins enable rabbitmq_stream rabbitmq_stream_management on RabbitMQ, set stream.listeners.ssl.default for amqps addresses, and then start again'

export type MigratedStream = NamedQueue & {
  readonly copied: number
  /** At most this many messages have not been copied. RabbitMQ's stored offsets use up numbers too. */
  readonly remaining: number
  /** The consumers and named publishers whose stored offset or last id has changed since it was copied. */
  readonly pending_offsets: readonly string[]
  readonly problem: string | null
}

type StreamWarning = NamedQueue & { readonly kind: string; readonly means: string }

interface Visit {
  readonly place: Place
  readonly record: MigrationRecord
  readonly rabbitmq: RabbitmqApi
  /** Absent for a report. The copying of a vhost's streams stops when it returns false. */
  readonly mayCopy?: (vhost: string) => boolean
}

export function copiedStreams({ goal, streams = [] }: MigrationRecord): readonly NamedQueue[] {
  return goal === 'here' ? streams : []
}

/** RabbitMQ's streams that are neither copied nor excluded. */
export function newStreams(record: MigrationRecord, theirs: readonly RabbitmqQueue[]): readonly MigratedStream[] {
  const isExcluded = exclusionBy(record.rules)
  const known = new Set(record.streams?.map(({ vhost, name }) => keyOf(vhost, name)))
  const isNew = ({ vhost, name, type }: RabbitmqQueue) =>
    type === 'stream' && !isExcluded(name) && !known.has(keyOf(vhost, name))
  const problem = 'it is new or was skipped: run start again, or exclude it'
  return record.goal === 'here' ? theirs.filter(isNew).map((stream) => failed(stream, problem)) : []
}

function failed({ vhost, name }: NamedQueue, problem: string): MigratedStream {
  return { vhost, name, copied: 0, remaining: 0, pending_offsets: [], problem }
}

/** What the clients of each stream will notice, and why the streams cannot be copied, if so. */
export async function planStreams(
  { app }: Place,
  record: MigrationRecord,
  rabbitmq: RabbitmqApi,
): Promise<{ readonly warnings: readonly StreamWarning[]; readonly obstacles: readonly string[] }> {
  const warn = (streams: readonly NamedQueue[], means: string): readonly StreamWarning[] =>
    streams.map(({ vhost, name }) => ({ kind: 'stream', vhost, name, means }))
  if (record.goal === 'there') return { warnings: warn(streamsOnWarren(app.metadata), NOT_RETURNED), obstacles: [] }
  const streams = copiedStreams(record)
  const [first] = streams
  if (first === undefined) return { warnings: [], obstacles: [] }
  const tracking = streamAddresses(record, '/').length > 0 ? await rabbitmq.tracking(first) : fail(NO_STREAM_LISTENER)
  if (tracking.ok)
    return { warnings: warn(streams, tracking.value === undefined ? COPIED_WITHOUT_OFFSETS : COPIED), obstacles: [] }
  const others = streams.length === 1 ? '' : ` and ${streams.length - 1} more`
  const subject = `stream "${first.name}" in vhost "${first.vhost}"${others}`
  return { warnings: [], obstacles: [`${subject} cannot be copied (--exclude skips a stream): ${tracking.error}`] }
}

export function streamsOnWarren(metadata: Metadata): readonly NamedQueue[] {
  return [...metadata.queues()].filter((queue) => isStream(queue) && !roleOf(queue.name).isInternal)
}

/** Never rejects: each stream has its own `problem`. */
export async function visitStreams(visit: Visit): Promise<readonly MigratedStream[]> {
  const found: MigratedStream[] = []
  for (const [vhost, ofVhost] of Map.groupBy(copiedStreams(visit.record), (stream) => stream.vhost)) {
    let source: Promise<StreamSource> | undefined
    for (const { name } of ofVhost) {
      if (visit.mayCopy?.(vhost) === false) break
      source ??= connect(visit, vhost)
      const connected = await source.catch(() => undefined)
      try {
        found.push(await atReplica(visit, await source, { vhost, name }))
      } catch (error) {
        found.push(failed({ vhost, name }, errorMessage(error)))
        // A failed connection attempt is not repeated for each stream.
        connected?.close()
        if (connected !== undefined) source = undefined
      }
    }
    ;(await source?.catch(() => undefined))?.close()
  }
  return found
}

/** Uses the hosts, credentials and TLS options of the AMQP addresses, with the ports of the stream listeners. */
async function connect({ place, record }: Visit, vhost: string): Promise<StreamSource> {
  let failure: unknown = new Error(NO_STREAM_LISTENER)
  for (const address of streamAddresses(record, vhost)) {
    try {
      return await StreamSource.open(place.app.dialer, address)
    } catch (error) {
      failure = error
    }
  }
  throw failure
}

function streamAddresses(record: MigrationRecord, vhost: string): readonly BrokerAddress[] {
  return record.amqp.flatMap((text) => {
    const address = parseBrokerAddress(text)
    const port = address.ok ? record.streamPorts?.[address.value.tls === undefined ? 'plain' : 'tls'] : undefined
    return address.ok && port !== undefined ? [{ ...address.value, port, vhost }] : []
  })
}

async function atReplica(visit: Visit, source: StreamSource, stream: NamedQueue): Promise<MigratedStream> {
  try {
    return await visitStream(visit, source, stream)
  } catch (error) {
    const leader = error instanceof NoReplicaError ? await source.leader(stream.name) : undefined
    if (leader === undefined) throw error
    const other = await StreamSource.open(visit.place.app.dialer, leader)
    return visitStream(visit, other, stream).finally(() => other.close())
  }
}

async function visitStream(
  { place, rabbitmq, mayCopy }: Visit,
  source: StreamSource,
  stream: NamedQueue,
): Promise<MigratedStream> {
  const { app } = place
  const record = app.metadata.queue(stream.vhost as VhostName, stream.name as QueueName) // Only looked up.
  const target = record && app.streams.queue(record)
  if (target?.kind !== 'stream') throw new Error('Warren has no such stream: run start again, or exclude it')
  // The tracking is read first, so that the end which is read next is not before it.
  const tracking = await rabbitmq.tracking(stream)
  const { offsets, sequences } = (tracking.ok ? tracking.value : undefined) ?? {
    offsets: new Map(),
    sequences: new Map(),
  }
  const copy = await StreamCopy.open(source, target)
  if (mayCopy !== undefined) {
    await copy.copy(performance.now() + TURN_MS, app.streams.decompress)
    await copy.translate(offsets)
    await copy.copySequences(sequences)
  }
  return {
    ...stream,
    copied: copy.progress.copied,
    remaining: Math.max(0, copy.sourceEnd - copy.progress.next),
    pending_offsets: [...copy.pendingOffsets(offsets), ...copy.pendingSequences(sequences)],
    problem: tracking.ok ? null : tracking.error,
  }
}
