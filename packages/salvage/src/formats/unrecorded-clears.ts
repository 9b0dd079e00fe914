/**
 * Until the feature flag warren_0.5.0, a store of retained MQTT messages did not record its cleared topics. Republishing a
 * message from that time could bring back a topic that was cleared since, so it waits for an operator (DECISION-5).
 */
import { type Metadata, MQTT_RETAINED_QUEUE, type QueueRecord } from '@warren/model'

const FLAG = 'warren_0.5.0'

/** The fields of `SalvageFileFacts` that show how old a file's messages are. */
interface FileFacts {
  readonly queue: string
  readonly runs?: unknown
  readonly declaration?: unknown
  readonly hadTarget?: boolean | undefined
  readonly lacksClearedTopics?: true | undefined
}

/** For a queue of a lost history, whose `metadata` can be older than the upgrade. The result is stored with its files. */
export function lacksClearedTopics(metadata: Metadata, { name }: QueueRecord): true | undefined {
  return (name === MQTT_RETAINED_QUEUE && !metadata.featureFlags.has(FLAG)) || undefined
}

/** The time up to which the file's messages may have been cleared. `horizonMs` is the one that their queue has recorded. */
export function horizonOfFile(facts: FileFacts, horizonMs: number): number {
  if (facts.queue !== MQTT_RETAINED_QUEUE) return horizonMs

  // `runs` and `declaration` are new in 0.4.0. Since 0.5.0, a file with a declaration also has `hadTarget`.
  const isOldFile = facts.runs === undefined || (facts.declaration !== undefined && facts.hadTarget === undefined)
  return isOldFile || facts.lacksClearedTopics === true ? Number.POSITIVE_INFINITY : horizonMs
}
