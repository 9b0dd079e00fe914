/** The shape of a load, and how a seed draws one. Every shape is within the stated limits, and every client is ordinary. */
import { present, type Random } from '@warren/kernel'
import { PAUSE_MS_MAX } from '../../cluster/degraded/degraded-part.ts'

/** `session` and `subscriber` are MQTT clients with a persistent and a clean session. */
export type TargetKind = 'classic' | 'mirrored' | 'quorum' | 'stream' | 'session' | 'subscriber'
/** The first two wait for confirms. The stream protocol publishes to one stream, and all others to every target. */
export type PublisherKind = 'amqpConfirms' | 'mqttQos1' | 'amqp' | 'mqtt' | 'stomp' | 'amqp10' | 'stream'
/** `home` is the first node, and `remote` another one, if the cluster has several. */
export type Placement = 'home' | 'remote' | 'spread'

export interface LoadShape {
  readonly bodyBytes: number
  /** Each message is routed to all of them. */
  readonly targets: readonly TargetKind[]
  readonly publishers: readonly PublisherKind[]
  readonly messagesPerPublisher: number
  /** The time between two messages of a publisher. With 0, all publishers send everything in the same instant. */
  readonly gapMs: number
  /** Whether a publisher closes in an orderly way right after its last message, without waiting for a confirm. */
  readonly closesAtOnce: boolean
  readonly placements: Readonly<Record<'leaders' | 'publishers' | 'consumers', Placement>>
  readonly prefetch: number
  /** The time that a consumer takes to read its socket, and again to acknowledge. */
  readonly consumerDelayMs: number
  /** Whether the consumers of queues and streams subscribe only after the last publish, and so find a backlog. */
  readonly consumesLater: boolean
  readonly pause: DiskPause | undefined
  /** Operators move the leaders during the load. The consumers must subscribe later. */
  readonly moves?: LeaderMoves
}

export interface LeaderMoves {
  /** The longest time between two commands. */
  readonly gapMsMax: number
  /** A node restarts in order: one without publishers during the load, or one with publishers when they have closed. */
  readonly restart: 'never' | 'during' | 'after'
}

/** The disk of one node pauses just before the first publish. */
interface DiskPause {
  readonly node: 'home' | 'remote'
  readonly ms: number
  /** At this time of the pause, a client of that node declares a queue, and publishes to it. */
  readonly declaresAfterMs: number
}

const PAUSE_MS_MIN = 1_000
const PAUSE_SHARE = 0.35
/** The numbers of targets and of publishers. A run affords a wide fan-out or many clients, but not both. */
const WIDTHS_AND_CROWDS = [
  [1, 1],
  [1, 20],
  [1, 20],
  [2, 2],
  [2, 10],
  [4, 4],
  [10, 1],
  [10, 2],
] as const
const BODY_BYTES = [16, 700, 9_000, 17_000, 17_000, 40_000]
/** These bound the CPU time of a run, unless one message of each publisher exceeds them. */
const COPIES_MAX = 40
const COPIED_BYTES_MAX = 400_000
const MESSAGES_PER_PUBLISHER_MAX = 8

/** Replicated targets have the most budgets. */
const TARGET_MIXES: readonly (readonly TargetKind[])[] = [
  ['quorum'],
  ['quorum'],
  ['mirrored'],
  ['stream'],
  ['classic'],
  ['session'],
  ['quorum', 'mirrored', 'stream', 'session'],
  ['classic', 'mirrored', 'quorum', 'stream', 'session', 'subscriber'],
]
const PUBLISHER_MIXES: readonly (readonly PublisherKind[])[] = [
  ['amqpConfirms'],
  ['mqttQos1'],
  ['amqp', 'mqtt', 'stomp', 'amqp10', 'stream'],
  ['amqpConfirms', 'mqttQos1', 'amqp', 'mqtt', 'stomp', 'amqp10', 'stream'],
]

/** A steady load of all protocols, under which the leaders move. */
export function drawMovingShape(random: Random): LoadShape {
  const pick = <const Choice>(choices: readonly Choice[]): Choice => present(choices[random.below(choices.length)])
  const gapMs = pick([2, 5, 15])
  const restart = pick(['never', 'never', 'during', 'after'])
  return {
    bodyBytes: pick([16, 16, 3_000]),
    // The publishers send transient messages, which only these types keep whichever node restarts.
    targets: restart === 'never' ? ['classic', 'mirrored', 'quorum', 'stream'] : ['quorum', 'stream'],
    publishers: ['amqpConfirms', 'mqttQos1', 'amqp', 'mqtt', 'stomp', 'amqp10', 'stream'],
    messagesPerPublisher: 16,
    gapMs,
    closesAtOnce: false,
    placements: { leaders: 'spread', publishers: 'spread', consumers: 'home' },
    prefetch: 1_000,
    consumerDelayMs: 0,
    consumesLater: true,
    pause: undefined,
    moves: { gapMsMax: gapMs * pick([2, 4]), restart },
  }
}

export function drawShape(random: Random): LoadShape {
  const pick = <const Choice>(choices: readonly Choice[]): Choice => present(choices[random.below(choices.length)])
  const [width, crowd] = pick(WIDTHS_AND_CROWDS)
  const targetMix = pick(TARGET_MIXES)
  const targets = Array.from({ length: width }, () => pick(targetMix))
  const publisherMix = pick(PUBLISHER_MIXES).filter((kind) => kind !== 'stream' || targets.includes('stream'))

  const bodyBytes = pick(BODY_BYTES)
  const affordable = Math.min(COPIES_MAX, COPIED_BYTES_MAX / bodyBytes) / (width * crowd)
  const messagesPerPublisher = Math.max(1, Math.min(MESSAGES_PER_PUBLISHER_MAX, Math.floor(affordable)))
  const pauseMs = random.next() < PAUSE_SHARE ? PAUSE_MS_MIN + random.below(PAUSE_MS_MAX - PAUSE_MS_MIN) : undefined
  // A paused disk matters most to the clients and leaders of its own node. The budgets matter most between two nodes.
  const usualPlacement = pauseMs === undefined ? 'remote' : 'home'
  return {
    bodyBytes,
    targets,
    publishers: Array.from({ length: crowd }, () => pick(publisherMix)),
    messagesPerPublisher,
    // During a pause, the publishes fall before, into and after the demotion of the node.
    gapMs: pick(pauseMs === undefined ? [0, 0, 2, 30] : [0, pauseMs / messagesPerPublisher]),
    closesAtOnce: pick([true, false]),
    placements: {
      leaders: pick(['home', 'home', 'spread']),
      publishers: pick([usualPlacement, usualPlacement, 'home', 'remote', 'spread']),
      consumers: pick(['home', 'remote', 'spread']),
    },
    prefetch: pick([1, 10, 1_000]),
    consumerDelayMs: pick([0, 0, 5, 40]),
    consumesLater: pick([false, false, true]),
    pause:
      pauseMs === undefined
        ? undefined
        : { node: pick(['home', 'home', 'remote']), ms: pauseMs, declaresAfterMs: pick([0, random.below(pauseMs)]) },
  }
}
