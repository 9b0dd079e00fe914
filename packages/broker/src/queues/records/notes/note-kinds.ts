/**
 * Every kind of note that a queue stores, by its key or the prefix of its keys. The keys are a stored and inter-node format.
 * The file that a row names encodes its text. Producers have a key of their own (`producer-note.ts` in `@warren/queue`).
 *
 * A backup copies no note as it is. It carries only the facts of the rows that mention it.
 */

/** An empty text deletes the key. */
export type Note = readonly [key: string, text: string]

/** Every released version syncs the keys with these prefixes, so a new synced kind must use one of them. */
const SYNCED_PREFIXES = ['mqtt ', 'transaction ', 'restore '] as const

/** A mirror syncs these notes, and everything before them, before it acknowledges their index. */
export const SYNCED_NOTES = {
  /** The owner of a persistent MQTT session: `generation sequence owner` (session-notes.ts). */
  mqttOwner: 'mqtt owner',
  /** Followed by a packet id. The text is the deduplication id of the client's message (session-notes.ts). */
  mqttIncoming: 'mqtt in ',
  /** Followed by a packet id. The text is the message's index, or 0 if it is from another queue (session-notes.ts). */
  mqttOutgoing: 'mqtt out ',
  /** The version of the cluster's possible splits at the session's last claim (session-notes.ts). */
  mqttSplits: 'mqtt splits',
  /** Present while the client may hold packet ids from the other side of a partition (session-notes.ts). */
  mqttUnknownIds: 'mqtt unknown-ids',
  /** Makes an operator's deletion of retained messages safe (retained-leader.ts). */
  mqttDeleted: 'mqtt deleted',
  /** Followed by a commit's id: the head of this queue's part (commit-notes.ts). */
  commitHead: 'transaction commit ',
  /** Followed by a commit's id and a number: a chunk of this queue's part (prepared-part.ts). */
  commitChunk: 'transaction chunk ',
  /** It stays after a commit, so that mirrors also sync the notes of each new replication session (prepared-part.ts). */
  commitBarrier: 'transaction barrier',
  /** Followed by the first sequence and the lineage of a release (release-plan.ts). A backup derives the missing targets. */
  releasePlan: 'transaction plan ',
  /** The next sequence of a transactional exchange (releaser.ts). */
  releaseSequence: 'transaction sequence',
  /** Followed by a restored message's index: the names of the queues that still lack it, as JSON. A backup has them. */
  restoredTargets: 'transaction targets ',
  /** Followed by the id of a restore: its progress (restore-notes.ts). */
  restoreProgress: 'restore ',
} as const satisfies Record<string, `${(typeof SYNCED_PREFIXES)[number]}${string}`>

/** A mirror appends these notes to its log, and they become durable with its next sync. */
const UNSYNCED_NOTES = {
  /** The delivery watermark: the leader's epoch and the text of `DeliveryReach` (delivery-notes.ts). */
  delivered: 'delivered',
  /** Followed by an index: the message's requeues and retry delay (return-notes.ts). A backup has them. */
  returns: 'returns ',
  /** Followed by an index: the consumers' annotations, an encoded map in base64 (annotation-notes.ts). A backup has them. */
  annotations: 'annotations ',
  /** Followed by a slot and a scope: a deduplication id (remembered-ids.ts). A backup has the ids that still count. */
  id: 'id ',
  /** The index of the last purge, for DEDUP-4 (remembered-ids.ts). */
  idsVoid: 'ids-void',
  /** Followed by a transactional exchange: the sequence below which all are duplicates (committed-sequences.ts). */
  floor: 'floor ',
  /** Followed by a number: a batch of pending dead letters (dead-letter-notes.ts). A backup marks these messages. */
  dead: 'dead ',
  /** Followed by the first index of messages that damage has destroyed (damage-notes.ts). */
  damaged: 'damaged ',
  /** The queue's former message TTLs (ttl-eras.ts). A backup has each message's TTL. */
  ttl: 'ttl',
  /** The queue has had a message whose priority matters, so as a quorum queue it must read priorities (inheritance.ts). */
  priorities: 'priorities',
  /** Followed by the id of a restore and the first index of a run: the index after that run (retained-merge.ts). */
  restoredRun: 'restored ',
  /** Only on a standby replica: the index up to which it has had every message (standby-notes.ts). */
  standbyReceived: 'standby',
  /** The last site change, that index at the time, and the epoch in which the new site began to lead (standby-notes.ts). */
  siteChange: 'site-change',
  /** The index up to which messages are exempt from the length limits, after a promotion (standby-notes.ts). */
  exempt: 'exempt',
  /** Only in the record that starts a replication session, and never stored: `ProducerTable.inheritedText`. */
  inherited: 'inherited',
  /** Each replica's own: its log may have holes until it is synchronised beyond its end in this epoch (POSITION-7, -8). */
  partial: 'partial',
  /** The epochs and last indexes with which the queue has restarted while a disc node was absent (POSITION-4). */
  restarts: 'restarts',
  /** Followed by a retained MQTT topic: the wall time at which it was cleared (cleared-topics.ts). */
  clearedTopic: 'cleared ',
  /** The wall time up to which topics may have been cleared without such a note (cleared-topics.ts). */
  clearedHorizon: 'cleared-horizon',
} as const

export const NOTES = { ...SYNCED_NOTES, ...UNSYNCED_NOTES } as const

export function isSyncedNote(note: Note): boolean {
  return isSyncedKey(note[0])
}

export function isSyncedKey(key: string): boolean {
  for (const prefix of SYNCED_PREFIXES) if (key.startsWith(prefix)) return true
  return false
}
