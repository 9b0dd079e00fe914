/**
 * The state of a persistent MQTT session besides its messages and subscriptions: its owner and its open QoS 2 exchanges.
 * The leader of the session's queue keeps it in the queue's notes, so it is stored and replicated with the messages.
 *
 * SESSION-1 Only the owner changes the state. A claim names the generation that it replaces, so a delayed claim has no
 * effect.
 * SESSION-2 The owner numbers its writes. A delayed write has no effect, and a repeated one the same effect.
 * SESSION-3 An answer is sent only when the state that it reflects, and every message in the queue, is safe.
 * SESSION-4 An outgoing packet id is recorded only for a message that the queue holds. The message is removed before
 * PUBREL is sent, so a recorded id needs a PUBLISH while its message is held, and a PUBREL afterwards.
 * SESSION-5 If the other side of a partition may have served the client since the last claim, a recorded packet id may
 * now stand for another message. The claim then ends all exchanges, so a repeated PUBLISH is routed again and a queued
 * message is sent again. It also reports that the client may hold unknown ids, until an owner releases them.
 * The same applies after the promotion of a standby site, whose notes may be older than the client's state.
 * SESSION-6 The other side may serve before this node suspects it. The sync set shows its lineage by storing the claim.
 * Unless the other disc members confirm theirs, SESSION-5 applies too.
 */

import type { NotingQueue, QueueDirectory, QueueSafety } from '@warren/broker'
import { NOTES } from '@warren/broker'
import { type Answered, BatchedRequest, type MetadataAccess, type RequestDependencies } from '@warren/cluster'
import type { LogIndex, QueueUid } from '@warren/kernel'
import { isBelowMinimum, type PossibleSplits, possibleSplits } from '@warren/model'

export type SessionChange =
  /** An empty text forgets the packet id. */
  | { readonly kind: 'incoming'; readonly packetId: number; readonly text: string }
  | { readonly kind: 'sent'; readonly packetId: number; readonly index: number }
  | { readonly kind: 'received'; readonly index: number }
  | { readonly kind: 'completed'; readonly packetId: number }
  /** Every id that the client may still hold is recorded. */
  | { readonly kind: 'idsKnown' }

type SessionQuestion = { readonly uid: QueueUid; readonly owner: string } & (
  | { readonly kind: 'claim'; readonly generation: number }
  | { readonly kind: 'write'; readonly sequence: number; readonly changes: readonly SessionChange[] }
)

export interface SessionState {
  readonly incoming: readonly (readonly [packetId: number, text: string])[]
  /** The index is 0 once the queue no longer holds the message. */
  readonly outgoing: readonly (readonly [packetId: number, index: number])[]
  /** Another side of a partition may have served the client, so the client may hold packet ids that no record has. */
  readonly hasUnknownIds?: true
}

type SessionAnswer =
  | { readonly kind: 'otherOwner'; readonly generation: number }
  | { readonly kind: 'claimed'; readonly state: SessionState }
  /** `missing` has the indexes of the `sent` changes that were not recorded (SESSION-4). */
  | { readonly kind: 'written'; readonly missing: readonly number[]; readonly lastIndex: number }

export type SessionNotes = BatchedRequest<SessionQuestion, SessionAnswer>

export function serveSessionNotes(dependencies: RequestDependencies, directory: QueueDirectory): SessionNotes {
  const { metadata } = dependencies
  const serve = (question: SessionQuestion, done: Answered<SessionAnswer>, assumesSplit = false): void => {
    const queue = directory.localQueue(question.uid)
    if (queue === undefined || isBelowMinimum(queue.record)) {
      done(undefined)
      return
    }
    const currentSplits = (): PossibleSplits => splitsOf(metadata, assumesSplit)
    answer(directory, queue, question, currentSplits, (given) => {
      const checked = (isConfirmed: boolean): void => (isConfirmed ? done(given) : serve(question, done, true))
      // The other side of a partition may serve before this node suspects it.
      if (given?.kind !== 'claimed' || currentSplits().isOngoing) done(given)
      else metadata.confirmLineage(queue.record.syncSet, checked)
    })
  }
  return new BatchedRequest(dependencies, { name: 'mqtt.session', batchMax: 64 }, serve)
}

/** Whether a client has connected to the session since its queue was declared. */
export function hasSessionOwner(queue: NotingQueue): boolean {
  return queue.notes.get(NOTES.mqttOwner) !== undefined
}

/** The owner id of the connection that claimed the session last. */
export function sessionOwner(queue: NotingQueue): string | undefined {
  return queue.notes.get(NOTES.mqttOwner)?.split(' ')[2]
}

function answer(
  directory: QueueSafety,
  queue: NotingQueue & { readonly lastIndex: LogIndex },
  question: SessionQuestion,
  currentSplits: () => PossibleSplits,
  done: Answered<SessionAnswer>,
): void {
  const [generationText = 0, sequenceText = 0, owner] = queue.notes.get(NOTES.mqttOwner)?.split(' ') ?? []
  const [generation, sequence] = [Number(generationText), Number(sequenceText)]
  const record = (text: string, result: SessionAnswer, isValid = (): boolean => true): void =>
    directory.noteSafely(queue, [NOTES.mqttOwner, `${text} ${question.owner}`], (isSafe) =>
      done(isSafe && isValid() ? result : undefined),
    )
  const isOwner = owner === question.owner
  if (!isOwner && (question.kind === 'write' || question.generation !== generation)) {
    done({ kind: 'otherOwner', generation }) // Only the owner changes the state.
  } else if (question.kind === 'claim') {
    const splits = currentSplits()
    if (!isOwner || sequence === 0) applySplits(queue, splits, generation > 0)
    // The claim may become safe only because an unreachable replica leaves the sync set. It must then be repeated.
    const isValid = (): boolean => {
      const { version, isOngoing } = currentSplits()
      return version === splits.version && (splits.isOngoing || !isOngoing)
    }
    const text = isOwner ? `${generation} ${sequence}` : `${generation + 1} 0`
    record(text, { kind: 'claimed', state: stateOf(queue) }, isValid)
  } else if (question.sequence < sequence) {
    done(undefined) // A delayed write has no effect.
  } else {
    const missing = question.changes.flatMap((change) => apply(queue, change) ?? [])
    record(`${generation} ${question.sequence}`, { kind: 'written', missing, lastIndex: queue.lastIndex })
  }
}

/** A replica can leave the sync set before its node is declared down, so the local view of the members counts too. */
function splitsOf({ current: metadata, suspectsSplit }: MetadataAccess, assumesSplit: boolean): PossibleSplits {
  const { version, isOngoing } = possibleSplits(metadata)
  return { version, isOngoing: isOngoing || suspectsSplit || assumesSplit }
}

/** SESSION-5. The version is stored last, so that a crash cannot leave exchanges from before it. */
function applySplits(queue: NotingQueue, { version, isOngoing }: PossibleSplits, wasClaimed: boolean): void {
  const hasChanged = version !== (queue.notes.get(NOTES.mqttSplits) ?? '')
  if (isOngoing || (hasChanged && wasClaimed)) {
    for (const [key] of queue.notes.startingWith(NOTES.mqttIncoming)) queue.note(key, '')
    for (const [key] of queue.notes.startingWith(NOTES.mqttOutgoing)) queue.note(key, '0')
    queue.note(NOTES.mqttUnknownIds, '1')
  }
  if (hasChanged) queue.note(NOTES.mqttSplits, version)
}

/** Returns the index of a message that is missing. */
function apply(queue: NotingQueue, change: SessionChange): number | undefined {
  if (change.kind === 'incoming') queue.note(NOTES.mqttIncoming + change.packetId, change.text)
  else if (change.kind === 'completed') queue.note(NOTES.mqttOutgoing + change.packetId, '')
  else if (change.kind === 'idsKnown') queue.note(NOTES.mqttUnknownIds, '')
  else if (change.kind === 'received') queue.remove(change.index as LogIndex)
  else if (change.index !== 0 && !queue.holds(change.index as LogIndex)) return change.index
  else queue.note(NOTES.mqttOutgoing + change.packetId, String(change.index))
  return undefined
}

function stateOf(queue: NotingQueue): SessionState {
  const byPacketId = (prefix: string): (readonly [number, string])[] =>
    queue.notes.startingWith(prefix).map(([key, text]) => [Number(key.slice(prefix.length)), text])
  const outgoing = byPacketId(NOTES.mqttOutgoing)
    .map(([packetId, text]) => [packetId, Number(text) as LogIndex] as const)
    .sort(([, one], [, other]) => one - other)
    .map(([packetId, index]) => [packetId, index !== 0 && queue.holds(index) ? index : 0] as const)
  const state = { incoming: byPacketId(NOTES.mqttIncoming), outgoing }
  return queue.notes.get(NOTES.mqttUnknownIds) === undefined ? state : { ...state, hasUnknownIds: true }
}
