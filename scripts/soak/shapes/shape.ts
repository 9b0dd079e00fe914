// Draws the shape of an ordinary load. Every shape is within the default limits of its clients' protocols.
import type { Random } from '@warren/kernel'

const KIB = 1024
const MIB = 1024 * KIB

export const NODES = [1, 2, 3] as const
const PROTOCOLS = ['amqp', 'amqp10', 'mqtt', 'stomp', 'stream'] as const
const TARGET_TYPES = ['classic', 'mirrored', 'quorum', 'stream', 'session'] as const

export type Protocol = (typeof PROTOCOLS)[number]
/** A `session` is the queue of a persistent MQTT session. */
export type TargetType = (typeof TARGET_TYPES)[number]

const BODY_SIZES = [100, 4 * KIB, 16 * KIB, 256 * KIB, 900 * KIB, 3 * MIB, 6 * MIB, 15 * MIB]
const WIDTHS = [1, 1, 3, 10, 40, 100]
const PUBLISHER_COUNTS = [1, 4, 10, 40, 200]
/** The default limits of a frame or packet. */
const BODY_BYTES_MAX: Readonly<Record<Protocol, number>> = {
  amqp: 128 * MIB,
  amqp10: 128 * MIB,
  mqtt: 16 * MIB,
  stomp: 4 * MIB,
  stream: MIB,
}
/** The bytes of all copies of a shape's messages. The larger value is several times any budget of a node. */
const VOLUMES = [16 * MIB, 256 * MIB]
/** Small messages are limited by the number of their copies, which keeps a shape within seconds. */
const COPIES_MAX = 10_000
/** The STOMP client parses byte by byte, so its consumers get only a part of a large volume. */
const STOMP_READ_BYTES_MAX = 16 * MIB
const PACED_MESSAGES_MAX = 50

export interface PublisherShape {
  readonly protocol: Protocol
  readonly node: number
  readonly hasConfirms: boolean
  /** A paced publisher waits for each confirm, or for a moment. The others send everything at once. */
  readonly isPaced: boolean
}

export interface ConsumerShape {
  readonly protocol: Protocol
  readonly node: number
  /** A `busy` consumer does not read its socket for a while. A `late` one connects after the publishers have closed. */
  readonly speed: 'prompt' | 'busy' | 'late'
  readonly prefetch: number
}

export interface TargetShape {
  readonly name: string
  readonly type: TargetType
  readonly leader: number
  readonly consumer: ConsumerShape
}

export interface Shape {
  /** Also the routing key and the MQTT topic. */
  readonly name: string
  readonly bodyBytes: number
  readonly messagesPerPublisher: number
  readonly publishers: readonly PublisherShape[]
  readonly targets: readonly TargetShape[]
  readonly diskPause: { readonly node: number; readonly durationMs: number } | undefined
}

export function drawShape(name: string, random: Random): Shape {
  const bodyBytes = pick(random, BODY_SIZES)
  const copiesMax = Math.min(Math.floor(pick(random, VOLUMES) / bodyBytes), COPIES_MAX)
  const width = Math.min(pick(random, WIDTHS), copiesMax)
  const publisherCount = Math.min(pick(random, PUBLISHER_COUNTS), Math.floor(copiesMax / width))
  const isPaced = random.below(4) === 0
  const messagesMax = Math.floor(copiesMax / width / publisherCount)
  const messagesPerPublisher = isPaced ? Math.min(messagesMax, PACED_MESSAGES_MAX) : messagesMax

  const targets = drawTargets(random, name, width, bodyBytes, bodyBytes * publisherCount * messagesPerPublisher)
  const publishers = drawPublishers(random, publisherCount, targets, bodyBytes, isPaced)
  const hasPause = random.below(6) === 0
  const diskPause = hasPause ? { node: pick(random, NODES), durationMs: 1000 + random.below(9001) } : undefined
  return { name, bodyBytes, messagesPerPublisher, publishers, targets, diskPause }
}

/** The stream protocol has no exchanges, so its publishers write to the first stream. */
export function targetsOf({ protocol }: PublisherShape, targets: readonly TargetShape[]): readonly TargetShape[] {
  return protocol === 'stream' ? targets.filter(({ type }) => type === 'stream').slice(0, 1) : targets
}

export function describeShape({ bodyBytes, messagesPerPublisher, publishers, targets, diskPause }: Shape): string {
  const kinds = (values: readonly string[]): string => [...new Set(values)].sort().join('+')
  const senders = `${publishers.length} ${kinds(publishers.map(({ protocol }) => protocol))} publishers`
  const queues = `${targets.length} ${kinds(targets.map(({ type }) => type))} targets`
  const readers = `${kinds(targets.map(({ consumer }) => consumer.protocol))} consumers`
  const pause = diskPause === undefined ? '' : `, disk ${diskPause.node} pauses for ${diskPause.durationMs} ms`
  return `${senders} send ${messagesPerPublisher} x ${bodyBytes} bytes to ${queues} with ${readers}${pause}`
}

function drawTargets(
  random: Random,
  name: string,
  width: number,
  bodyBytes: number,
  bytesPerTarget: number,
): TargetShape[] {
  const nextType = sameOrMixed(random, TARGET_TYPES)
  const nextLeader = sameOrMixed(random, NODES)
  const nextNode = sameOrMixed(random, NODES)
  const nextSpeed = sameOrMixed(random, ['prompt', 'prompt', 'busy', 'late'] as const)
  const nextPrefetch = sameOrMixed(random, [1, 20, 1000])
  let stompBytes = 0

  return Array.from({ length: width }, (_, index) => {
    const type = nextType()
    const protocols: Protocol[] = ['amqp', 'amqp10']
    if (stompBytes + bytesPerTarget <= STOMP_READ_BYTES_MAX) protocols.push('stomp')
    if (type === 'stream' && bodyBytes < BODY_BYTES_MAX.stream) protocols.push('stream')
    const protocol = type === 'session' ? 'mqtt' : pick(random, protocols)
    if (protocol === 'stomp') stompBytes += bytesPerTarget

    const consumer: ConsumerShape = { protocol, node: nextNode(), speed: nextSpeed(), prefetch: nextPrefetch() }
    return { name: `${name}-${type}-${index}`, type, leader: nextLeader(), consumer }
  })
}

function drawPublishers(
  random: Random,
  count: number,
  targets: readonly TargetShape[],
  bodyBytes: number,
  isPaced: boolean,
): PublisherShape[] {
  const has = (wanted: TargetType): boolean => targets.some(({ type }) => type === wanted)
  const protocols = PROTOCOLS.filter((each) => bodyBytes < BODY_BYTES_MAX[each] && (each !== 'stream' || has('stream')))
  const nextProtocol = sameOrMixed(random, protocols)
  const nextNode = sameOrMixed(random, NODES)
  const nextHasConfirms = sameOrMixed(random, [true, false])

  return Array.from({ length: count }, () => {
    const protocol = nextProtocol()
    // The stream protocol always confirms. MQTT without confirms is QoS 0, which a slow subscriber may miss.
    const needsConfirms = protocol === 'stream' || (protocol === 'mqtt' && has('session'))
    return { protocol, node: nextNode(), hasConfirms: nextHasConfirms() || needsConfirms, isPaced }
  })
}

/** Budgets are reached when all clients do the same, and interactions are found when they differ. */
function sameOrMixed<Value>(random: Random, values: readonly Value[]): () => Value {
  const same = random.below(2) === 0 ? pick(random, values) : undefined
  return () => same ?? pick(random, values)
}

function pick<Value>(random: Random, values: readonly Value[]): Value {
  return values[random.below(values.length)] as Value // The index is below the length.
}
