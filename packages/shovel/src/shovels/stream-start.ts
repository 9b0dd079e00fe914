/**
 * Decides where a run starts if its source is a stream.
 *
 * SHOVEL-9 A run continues at the position of the previous one. Before the first delivery no protocol reports an
 * offset, so the first run finds the last chunk with a probe, and a stream that was empty is later read from its
 * beginning. Until the probe has answered, or if it cannot tell a stream from a queue, the position is the time of the
 * first subscription, which relies on the source's clock being at most `CLOCK_BEHIND_MS` behind.
 * A queue keeps its first position, in case a stream replaces it.
 * SHOVEL-10 Neither protocol reports a queue's type or identity, so a run with a position first opens a probe: a consumer
 * on its own connection that starts at the position's time. A queue refuses that start, or ignores it over AMQP 1.0. Other
 * refusals fail the run, which keeps the position. In a stream that was deleted and declared again, the probe receives an
 * offset that the shovel has passed. The shovel then continues `CLOCK_BEHIND_MS` before that time instead, which can only
 * repeat messages if the cause is a clock that is ahead. A probe leaves no subscription behind.
 * SHOVEL-12 A shovel from a stream counts as running only once a position is stored, because after a crash the configured
 * offset would mean a later message. The first run subscribes before the write, so that a queue never waits for the
 * metadata. If the write fails, the probe decides: a stream's run fails, and a queue needs no position.
 * SHOVEL-13 A stream that was refilled at once passes that probe. So a second one reads a message that the shovel has
 * sampled. If the stream has another body at that offset, the shovel continues at its first position.
 */
import { longstr, plainToTable, tableLookup } from '@warren/codec'
import { parseAgeMs } from '@warren/model'
import { DEFAULT_PORTS, parseBrokerAddress } from '../addresses/broker-address.ts'
import { addressOf } from '../amqp10/amqp10-publisher.ts'
import { Amqp10Source } from '../amqp10/amqp10-source.ts'
import { streamOffsetOf } from '../carrying/carrier.ts'
import type { Source } from '../carrying/ends.ts'
import { bodyHash, type StreamPosition } from '../carrying/stream-cursor.ts'
import { consumersOf, STREAM_OFFSET, type StreamStart } from '../client/channel-calls.ts'
import { Refused } from '../client/client-connection.ts'
import type { RunConnections } from '../client/run-connections.ts'
import { hash } from '../parameters/hash.ts'
import type { ShovelSettings } from '../parameters/shovel-parameter.ts'

/** A position in time is set back by this much, in case the source's clock is behind. */
export const CLOCK_BEHIND_MS = 5_000
const AT_LAST = [{ name: STREAM_OFFSET, value: longstr('last') }]

/** A migration's shovels move only queues, and the broker stores the position of a consumer group. */
export function needsPosition(settings: ShovelSettings): boolean {
  if (settings.source.origin.kind === 'exchange' || settings.keepsProtocol !== undefined) return false
  return settings.source.onDemand === undefined && argumentOf(settings, 'x-stream-group') === undefined
}

/** Undefined if the configured offset means the same message at any time. */
export function firstPosition(settings: ShovelSettings, nowMs: number): StreamPosition | undefined {
  const configured = argumentOf(settings, STREAM_OFFSET) ?? { type: 'longstr', value: 'next' }
  if (configured.type !== 'longstr' || configured.value === 'first') return undefined
  return { timeMs: Math.max(0, nowMs - CLOCK_BEHIND_MS - (parseAgeMs(configured.value) ?? 0)) }
}

function argumentOf({ static: fixed, source }: ShovelSettings, name: string): ReturnType<typeof tableLookup> {
  return tableLookup(fixed?.consumerArguments ?? plainToTable(source.consumerArguments), name)
}

/** Whether a first start is at the last chunk, which may be older than any time that is safe to start at. */
export function startsAtLast(settings: ShovelSettings): boolean {
  const configured = argumentOf(settings, STREAM_OFFSET)
  return configured?.type === 'longstr' && configured.value === 'last'
}

/** The position of a run that has received nothing, given the offset of the last chunk and the number of messages. */
export function positionAtEnd(
  settings: ShovelSettings,
  lastChunk: number,
  ready: number,
  nowMs: number,
): StreamPosition {
  const configured = argumentOf(settings, STREAM_OFFSET)
  // The number of messages is the next offset, until retention removes one.
  if (configured?.type !== 'longstr' || configured.value === 'next')
    return { offset: Math.max(lastChunk, ready), timeMs: nowMs }
  // With an age, earlier chunks may be on their way. The next run's probe at that time finds them (SHOVEL-10).
  const ageMs = parseAgeMs(configured.value)
  return { offset: lastChunk, timeMs: ageMs === undefined ? nowMs : Math.max(0, nowMs - CLOCK_BEHIND_MS - ageMs) }
}

/** One hash for each address. Two definitions that share one read the same stream from the same start. */
export function sourceHashes(settings: ShovelSettings): readonly number[] {
  const { origin, addresses } = settings.source
  const name = origin.kind === 'address' ? origin.address : addressOf('', origin.kind === 'queue' ? origin.queue : '')
  const configured = argumentOf(settings, STREAM_OFFSET)
  const start = configured !== undefined && 'value' in configured ? String(configured.value) : 'next'
  return addresses.map((address) => hash(JSON.stringify([vhostAt(address), name, start])))
}

/** The broker and the virtual host, without credentials and options. Enabling TLS changes only the default port. */
function vhostAt(text: string): unknown {
  const parsed = parseBrokerAddress(text)
  if (!parsed.ok) return text
  const { host, port, vhost, amqp10 } = parsed.value
  const named = amqp10.hostname.startsWith('vhost:') ? amqp10.hostname : `vhost:${vhost}`
  return [host?.toLowerCase(), DEFAULT_PORTS.includes(port) ? undefined : port, named]
}

/** A consumer on its own connection, which is closed after one delivery. */
export interface Probe {
  readonly connections: RunConnections
  readonly settings: ShovelSettings
  readonly queue: string
  /** Without it, the probe starts at the last chunk. */
  readonly start: StreamStart | undefined
  /** The source has delivered an offset before. */
  readonly wasStream: boolean
  /** The offset is undefined if the source is no stream after all. */
  delivered(offset: number | undefined, hash: number): void
  lost(reason: string): void
  /** Calls `close` once the run has its own consumer, because an auto-delete queue is deleted with its last one. */
  afterSubscribing(close: () => void): void
}

/** The start of a probe that finds only messages from after `position`. AMQP 0-9-1 has whole seconds. */
export function timeAfter({ timeMs }: StreamPosition): StreamStart {
  return { timeMs: Math.ceil((timeMs + 1) / 1000) * 1000 }
}

/** A source of an `unknown` type gets no credit, because a probe must not take a message from a queue. */
export type SourceType = 'stream' | 'queue' | 'unknown'

/** The probe of a stream stays open until its first delivery. */
export async function probeStream(probe: Probe): Promise<SourceType> {
  const { connections, queue, start } = probe
  const { addresses, origin } = probe.settings.source
  const watch = (source: Source, close: () => void): void => {
    let hasDelivered = false
    const nothing = (): void => undefined
    source.listen({
      settled: nothing,
      returned: nothing,
      blocked: nothing,
      drained: nothing,
      delivered: (_tag, buffer, _addressStart, _addressEnd, header, end) => {
        if (!hasDelivered) probe.delivered(streamOffsetOf(buffer, header), bodyHash(buffer, header, end))
        hasDelivered = true
      },
      turnEnded: () => {
        if (hasDelivered) close()
      },
      lost: (reason) => {
        if (isOpen) probe.lost(reason)
      },
    })
  }
  let isOpen = false
  if (origin.kind === 'address') {
    const connection = await connections.connectAmqp10(addresses, 'probe')
    // RabbitMQ declares the queue of an old address with the durability of the terminus, which must match the run's. On a
    // topic, a durable terminus would be a subscription that outlives the probe.
    const isTransient = !connection.isRabbitmq || queue.startsWith('topic://')
    const source = new Amqp10Source(connection, { address: queue, isTransient })
    watch(source, () => connections.drop(connection))
    const mayBeStream = await source.attachToStream(start ?? 'last', probe.wasStream)
    isOpen = mayBeStream && (probe.wasStream || source.isCertainlyStream)
    if (!isOpen) {
      probe.afterSubscribing(() => connections.drop(connection))
      return mayBeStream ? 'unknown' : 'queue'
    }
    await source.consume('', 1)
    return 'stream'
  }
  const connection = await connections.connect(addresses)
  watch(connection, () => connections.drop(connection))
  try {
    await consumersOf(connection, { queue, ackMode: 'on-confirm', arguments: AT_LAST }).consume('', 1, start)
    isOpen = true
  } catch (error) {
    connections.drop(connection)
    if (!(error instanceof Refused && (error.isLocked || refusesOffsetInBrokerText(error)))) throw error
  }
  return isOpen ? 'stream' : 'queue'
}

/** Only the reply text shows this: RabbitMQ uses the same code if a stream has no running replica on the node. */
function refusesOffsetInBrokerText({ message }: Refused): boolean {
  return message.includes(STREAM_OFFSET)
}
