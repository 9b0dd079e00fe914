/** The live numbers of queues: each queue's leader has them, and is asked once for all of its own. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { NodeId, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { PEER_TIMEOUT_MS, type Place } from '../lists/gather.ts'
import { localStatistics, type StatisticsJson } from '../peers/peer-answers.ts'

/** Queues in one question: some 10 KiB asked and some 400 KiB answered. */
const ASKED_AT_ONCE = 2000

export type QueueNumbers = ReadonlyMap<QueueUid, StatisticsJson>

/** By queue; `contents`: with the numbers for which a leader looks at each message. A warning for each leader that does not answer. */
export async function queueNumbers(
  place: Place,
  records: readonly QueueRecord[],
  options: { readonly contents: boolean; readonly warnings: string[] },
): Promise<QueueNumbers> {
  const byLeader = new Map<NodeId, QueueUid[]>()
  for (const { leader, uid } of records) {
    const uids = byLeader.get(leader)
    if (uids === undefined) byLeader.set(leader, [uid])
    else uids.push(uid)
  }
  const found = new Map<QueueUid, StatisticsJson>()
  const ask = async (leader: NodeId, uids: readonly QueueUid[]): Promise<void> => {
    for (let at = 0; at < uids.length; at += ASKED_AT_ONCE) {
      if (at > 0) await nextTurn() // Clients and heartbeats come in between.
      const batch = uids.slice(at, at + ASKED_AT_ONCE)
      const answers = await askLeader(place, leader, batch, options.contents)
      if (typeof answers === 'string') {
        options.warnings.push(answers)
        return
      }
      batch.forEach((uid, index) => {
        const statistics = answers[index] ?? undefined
        if (statistics !== undefined) found.set(uid, statistics)
      })
    }
  }
  await Promise.all([...byLeader].map(([leader, uids]) => ask(leader, uids)))
  return found
}

/** The numbers of queues that it leads; a text when it does not answer. */
export async function askLeader(
  { node, app }: Place,
  leader: NodeId,
  uids: readonly QueueUid[],
  contents: boolean,
): Promise<readonly (StatisticsJson | null)[] | string> {
  if (leader === node.id) return localStatistics(app, uids, contents)
  const answer = await app.askPeer(leader, { kind: 'queueStatistics', uids, contents }, PEER_TIMEOUT_MS)
  if (!answer.ok) return `node ${app.metadata.member(leader)?.name ?? leader} did not answer: ${answer.error.text}`
  return answer.value as readonly (StatisticsJson | null)[] // The other node's own localStatistics.
}
