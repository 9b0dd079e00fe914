/**
 * The notes that record when retained MQTT topics were cleared, so that salvage does not bring their messages back.
 *
 * RETAINED-5 A cleared topic has a note with its time, or that time is not after the queue's *horizon*. Saved messages
 * from before the horizon are kept for an operator (DECISION-5).
 */
import type { Clock } from '@warren/kernel'
import { hashText, NAME_BYTES_MAX } from '@warren/model'
import { NOTES } from './note-kinds.ts'
import type { QueueNotes } from './queue-notes.ts'

/** The latest topics that salvage relies on. The notes take less than a megabyte with typical topics. */
const RELIABLE_TOPICS = 1_000
/** Clients continue to clear topics while a file is republished. */
const TOPICS_MAX = 2 * RELIABLE_TOPICS
/** A replicated time can be ahead by the delay of its lane. A later one is from a clock that was wrong. */
const CLOCK_TOLERANCE_MS = 60_000

interface Queue {
  readonly notes: Pick<QueueNotes, 'get' | 'startingWith'>
  note(key: string, text: string): void
}

export class ClearedTopics {
  readonly #queue: Queue
  readonly #clock: Clock
  /** The keys of the notes, oldest first. */
  readonly #keys: Set<string>

  constructor(queue: Queue, clock: Clock) {
    this.#clock = clock
    this.#queue = queue
    this.#keys = new Set(oldestFirst(queue.notes).map(({ key }) => key))
  }

  /** The wall time up to which the topic's messages are obsolete, if it is known. */
  timeOf(topic: string): number | undefined {
    const storedMs = this.storedTimeOf(topic)
    return storedMs === undefined ? undefined : this.credible(storedMs)
  }

  /** As `timeOf`, but also if the time is in the future. */
  storedTimeOf(topic: string): number | undefined {
    const text = this.#queue.notes.get(keyOf(topic))
    return text === undefined ? undefined : Number(text)
  }

  /** Undefined for a time in the future, which would make all later messages obsolete. */
  credible(wallMs: number): number | undefined {
    return wallMs > this.#clock.wallMs() + CLOCK_TOLERANCE_MS ? undefined : wallMs
  }

  add(topic: string, wallMs: number): void {
    const key = keyOf(topic)
    this.#queue.note(key, String(Math.max(Math.ceil(wallMs), this.timeOf(topic) ?? 0)))
    this.#keys.delete(key)
    this.#keys.add(key)

    const [oldest] = this.#keys.size > TOPICS_MAX ? this.#keys : []
    if (oldest === undefined) return
    this.raiseHorizon(Number(this.#queue.notes.get(oldest))) // First, because a crash can separate the two notes.
    this.#queue.note(oldest, '')
    this.#keys.delete(oldest)
  }

  /** The notes of a large deletion would only replace each other. */
  addAll<Message extends { readonly topic: string }>(
    messages: readonly Message[],
    timeOf: (message: Message) => number,
  ): void {
    const omitted = messages.slice(0, -RELIABLE_TOPICS)
    this.raiseHorizon(omitted.reduce((latest, message) => Math.max(latest, timeOf(message)), 0))
    for (const message of messages.slice(omitted.length)) this.add(message.topic, timeOf(message))
  }

  /** Records that any topic may have been cleared up to this time. */
  raiseHorizon(wallMs: number): void {
    const storedMs = storedHorizon(this.#queue.notes)
    if (wallMs === 0) return // A node whose clock is briefly behind must not lower the horizon without need.
    const horizonMs = this.credible(Math.max(wallMs, storedMs)) ?? this.#clock.wallMs()
    if (horizonMs !== storedMs) this.#queue.note(NOTES.clearedHorizon, String(Math.ceil(horizonMs)))
  }
}

/** RETAINED-5. A wall time, or 0 if all cleared topics are known. It includes the notes that may soon be replaced. */
export function clearedHorizon(notes: Queue['notes']): number {
  return Math.max(storedHorizon(notes), oldestFirst(notes).at(-RELIABLE_TOPICS - 1)?.wallMs ?? 0)
}

/** A topic can have 64 KiB, so a long one is named by its length and two hashes. No topic contains `#`. */
function keyOf(topic: string): string {
  if (topic.length <= NAME_BYTES_MAX) return NOTES.clearedTopic + topic
  const salted = `#${topic}`
  return `${NOTES.clearedTopic}#${topic.length} ${hashText(topic)} ${hashText(salted)}`
}

function storedHorizon(notes: Queue['notes']): number {
  return Number(notes.get(NOTES.clearedHorizon) ?? 0)
}

function oldestFirst(notes: Queue['notes']): readonly { readonly key: string; readonly wallMs: number }[] {
  const topics = notes.startingWith(NOTES.clearedTopic).map(([key, text]) => ({ key, wallMs: Number(text) }))
  return topics.sort((one, other) => one.wallMs - other.wallMs)
}
