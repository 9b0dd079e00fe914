// The contents of a fixture, as its recorder has declared and published them. Each fixture holds its own manifest, so
// the recorder can gain subjects without invalidating earlier fixtures. A new field must therefore be optional.
import type { Options } from 'amqplib'

export interface ManifestMessage {
  readonly exchange: string
  readonly routingKey: string
  readonly body: string
  readonly properties: Options.Publish
}

export interface ManifestQueue {
  readonly vhost: string
  readonly name: string
  /** In the order of delivery, without the acknowledged ones. */
  messages: readonly ManifestMessage[]
}

export interface ManifestStream {
  readonly name: string
  /** From offset 0 on. */
  readonly bodies: readonly string[]
  /** The stored offsets, by consumer name. */
  readonly offsets?: Readonly<Record<string, number>>
  /** The last publishing ids, by publisher name. */
  readonly sequences?: Readonly<Record<string, number>>
  /** The offsets at which the consumer groups continue. */
  readonly groups?: Readonly<Record<string, number>>
}

export interface ManifestMqttMessage {
  readonly topic: string
  readonly payload: string
  readonly userProperties: Readonly<Record<string, string>>
}

/** Messages that reach `queue` only after an action of the test. */
export interface WaitingMessages {
  readonly queue: string
  readonly bodies: readonly string[]
}

/** An object of a definitions file, with the fields that were declared. */
export type Definition = Readonly<Record<string, unknown>>

export interface Manifest {
  /** The feature flags that were disabled when the nodes stopped. */
  readonly disabledFlags: readonly string[]
  /** By the section of a definitions file. */
  readonly definitions: Record<string, Definition[]>
  readonly passwords: Record<string, string>
  readonly queues: ManifestQueue[]
  readonly streams: ManifestStream[]
  /** Messages in delayed exchanges. */
  readonly delayed: (WaitingMessages & { readonly exchange: string; readonly dueMs: number })[]
  /** Rejected messages that wait for their retry. */
  readonly retried: WaitingMessages[]
  /** Messages of undecided transactions in transactional exchanges. */
  readonly undecided: (WaitingMessages & { readonly exchange: string; readonly id: string })[]
  /** Empty queues that remember a deduplication id. */
  readonly deduplicated: { readonly queue: string; readonly id: string }[]
  /** Shovels whose source receives no further messages. */
  readonly shovels: { readonly source: string; readonly destination: string }[]
  readonly retained: ManifestMqttMessage[]
  readonly sessions: { readonly clientId: string; readonly topic: string; readonly messages: ManifestMqttMessage[] }[]
  /** Messages from the losing side of a partition, whose queues are deleted. A backup omits them. */
  readonly saved: (WaitingMessages & { readonly type: 'classic' | 'stream' })[]
  readonly paused: string[]
  /** The history of changes, as `ctl list_changes` prints it. A backup omits it. */
  changes?: readonly Definition[]
}
