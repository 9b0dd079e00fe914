/** The publishes without confirms that wait on their publishers' nodes for queues that are unavailable. */
import { ok, type QueueUid } from '@warren/kernel'
import type { MemberRecord, QueueRecord } from '@warren/model'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { defineAction } from '../registry/action.ts'
import { type FoundEffects, type MessageEffect, queueObject, type UnknownEffect } from '../registry/effects.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnAllNodes, runOnNode, visibleMembers } from '../registry/run-action.ts'

/** A request with more uids asks for all queues instead. */
const UIDS_MAX = 5_000
/** Only the longest backlogs of a node are reported. */
const REPORTED_MAX = 5_000
/** The figures are an addition, for which a stalled node must not hold up the request for long. */
const TIMEOUT_MS = 1_000
/** A dry run or a purge is incomplete without a node, so it waits longer for a busy one. */
const ACTION_TIMEOUT_MS = 3_000

export type WaitingPublishes = { readonly messages: number; readonly bytes: number }
type WaitingSums = ReadonlyMap<QueueUid, WaitingPublishes>

export const waitingOnNode = defineAction({
  name: 'waitingPublishes',
  summary: 'Count the publishes without confirms that wait on a node',
  input: z.object({ uids: z.array(QUEUE_UID).max(UIDS_MAX).readonly().optional() }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run({ app }, { uids }) {
    const asked = uids && new Set(uids)
    const rows = app.clients
      .listWaitingPublishes()
      .flatMap(({ uid, messages, bytes }) =>
        uid === undefined || asked?.has(uid) === false ? [] : { uid, messages, bytes },
      )
    return ok(rows.sort((one, other) => other.messages - one.messages).slice(0, REPORTED_MAX))
  },
})

export const purgeWaitingOnNode = defineAction({
  name: 'purgeWaitingPublishes',
  summary: 'Drop the publishes without confirms that wait on a node for a queue',
  input: z.object({ uid: QUEUE_UID }),
  destroys: 'asStep',
  permission: { tag: 'administrator' },
  runsOn: 'allNodes',
  run: ({ app }, { uid }) => ok(app.clients.purgeWaitingPublishes(uid)),
})

/** The sums of all nodes that respond. A queue without waiting publishes has no entry. */
export async function waitingPublishesOf(place: Place, queues: readonly QueueRecord[]): Promise<WaitingSums> {
  return (await askNodes(place, queues, TIMEOUT_MS)).sums
}

/** For a dry run that drops them. `unknown` names the other nodes: a stopped one may have such publishes on its disk. */
export async function countWaitingPublishes(
  place: Place,
  queues: readonly QueueRecord[],
): Promise<{ readonly sums: WaitingSums; readonly unknown: readonly UnknownEffect[] }> {
  const { sums, silent } = await askNodes(place, queues, ACTION_TIMEOUT_MS)
  // Publishes for any other queue wait only briefly.
  return { sums, unknown: queues.some(({ durable }) => durable) ? silent.map(unknownOn) : [] }
}

async function askNodes(
  place: Place,
  queues: readonly QueueRecord[],
  timeoutMs: number,
): Promise<{ readonly sums: WaitingSums; readonly silent: readonly MemberRecord[] }> {
  const sums = new Map<QueueUid, WaitingPublishes>()
  if (queues.length === 0) return { sums, silent: [] }

  const input = queues.length > UIDS_MAX ? {} : { uids: queues.map(({ uid }) => uid) }
  const { answers } = await runOnAllNodes(place, waitingOnNode, input, timeoutMs)
  for (const { uid, messages, bytes } of answers.flatMap(({ value }) => value)) {
    const sum = sums.get(uid)
    sums.set(uid, { messages: (sum?.messages ?? 0) + messages, bytes: (sum?.bytes ?? 0) + bytes })
  }
  return { sums, silent: visibleMembers(place).filter(({ id }) => !answers.some(({ member }) => member.id === id)) }
}

function unknownOn({ name, running }: MemberRecord): UnknownEffect {
  const cause = running ? 'did not respond' : 'is not running'
  const text = `whether publishes without confirms that wait on node ${name} are lost, because it ${cause}`
  return { object: { kind: 'node', vhost: null, name }, text }
}

/** Returns the number of dropped messages. */
export async function purgeWaiting(place: Place, { uid }: QueueRecord): Promise<number> {
  const { answers } = await runOnAllNodes(place, purgeWaitingOnNode, { uid }, ACTION_TIMEOUT_MS)
  return answers.reduce((sum, { value }) => sum + value, 0)
}

/** `event` completes "because". */
export function waitingEffect(queue: QueueRecord, count: number, event: string): MessageEffect {
  const reason = `they were published without confirms and still wait for the queue, and ${event}`
  return { object: queueObject(queue), fate: 'lost', count, unacknowledged: 0, reason }
}

/** The publishes that a member takes with it if it is removed now. Only a running member can report them. */
export async function heldByMember(place: Place, member: MemberRecord): Promise<FoundEffects> {
  const { id, name, running, isStandby } = member
  const answer = running ? await runOnNode(place, waitingOnNode, id, {}, ACTION_TIMEOUT_MS) : undefined
  if (answer?.ok !== true) return isStandby ? {} : { unknown: [unknownOn(member)] } // A standby node has no publishers.
  const messages = answer.value.flatMap(({ uid, messages: count }) => {
    const queue = place.app.metadata.queueByUid(uid)
    return queue === undefined ? [] : waitingEffect(queue, count, `node ${name}, which holds them, is removed`)
  })
  return { messages }
}
