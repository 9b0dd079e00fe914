/** Messages that were damaged on disk, and that no other node has: known to their queues until an operator lets them go. */
import type { Unavailable } from '@warren/cluster'
import { ok, type QueueUid, type Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { type Gathered, PEER_TIMEOUT_MS, type Place } from '../lists/gather.ts'
import type { AppControl } from '../node/node-control.ts'

/** Neighbours in their queue. */
export type DamagedRow = {
  readonly vhost: string
  readonly queue: string
  /** Of the first of them; the others follow. */
  readonly index: number
  readonly messages: number
  /** Whose disk it was, in which file of its message log, and where in that the first one began. */
  readonly node: string
  readonly file: string
  readonly offset: number
  /** When they were found, in ms since 1970. */
  readonly found: number
}

/** Of the queues that this node leads. */
export function ledDamaged(app: AppControl): readonly DamagedRow[] {
  return [...app.ledQueues()].flatMap(({ record, lost }) =>
    lost.map(({ first, count, node, file, offset, foundMs }) => {
      const { vhost, name: queue } = record
      return { vhost, queue, index: first, messages: count, node, file, offset, found: foundMs }
    }),
  )
}

/** In the whole cluster, as `DamagedRow`; a warning for each node that did not answer. */
export async function listDamaged({ node, app }: Place): Promise<Gathered> {
  const others = [...app.metadata.members()].filter((member) => member.running && member.id !== node.id)
  const warnings: string[] = []
  const answers = await Promise.all(
    others.map(async ({ id, name }) => {
      const answer = await app.askPeer(id, { kind: 'damaged' }, PEER_TIMEOUT_MS)
      if (answer.ok) return answer.value as readonly DamagedRow[] // Its own ledDamaged.
      warnings.push(`node ${name} did not answer: ${answer.error.text}`)
      return []
    }),
  )
  return { rows: [...ledDamaged(app), ...answers.flat()], warnings }
}

/** How many messages the queue knows no more of. */
export async function forgetDamaged(
  { node, app }: Place,
  { leader, uid }: QueueRecord,
): Promise<Result<number, Unavailable>> {
  if (leader === node.id) return ok(app.forgetDamaged(uid))
  const answer = await app.askPeer(leader, { kind: 'forgetDamaged', uid }, PEER_TIMEOUT_MS)
  return answer.ok ? ok(Number(answer.value)) : answer
}

export function answerForgetDamaged(app: AppControl, uid: number): number {
  return app.forgetDamaged(uid as QueueUid) // Looked up only.
}
