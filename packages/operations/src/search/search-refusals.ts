/** The part of a search for one message that reads a node's history of refusals. */
import { ok, type RefusalEntry } from '@warren/kernel'
import { z } from 'zod'
import { keptTest, labelOf, MESSAGE_CRITERIA, type MessageLabel } from '../messages/message-criteria.ts'
import { TimedSlices } from '../node/activity.ts'
import { defineAction } from '../registry/action.ts'
import { VHOST } from '../registry/fields.ts'
import { SLICE_US } from './search-queues.ts'

export interface RefusedMatch {
  readonly entry: RefusalEntry
  readonly atMs: number
  readonly label: MessageLabel
}

export interface SearchedRefusals {
  /** The newest first. */
  readonly matches: readonly RefusedMatch[]
  /** The messages that were compared, and all that the node has nacked or dropped in the vhost. */
  readonly kept: number
  readonly total: number
}

export const searchRefusals = defineAction({
  name: 'searchRefusals',
  summary: "Search a node's latest refusals for a message",
  input: MESSAGE_CRITERIA.extend({ vhost: VHOST, queue: z.string().optional(), limit: z.number() }),
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  async run({ app }, { vhost, queue, limit, ...criteria }) {
    const { refusalHistory } = app.clients
    const isMatch = keptTest(criteria)
    const slices = new TimedSlices(SLICE_US)
    const matches: RefusedMatch[] = []
    let kept = 0
    for (const { entry, messages } of [...refusalHistory.withMessages()]) {
      if (entry.vhost !== vhost || messages === undefined) continue
      for (const message of messages.list()) {
        if (entry.outcome !== 'closeChannel') kept += 1
        if (isMatch(message) && (queue ?? entry.queue) === entry.queue)
          matches.push({ entry, atMs: message.atMs, label: labelOf(message) })
      }
      if (slices.isUsedUp) await slices.next()
    }

    let total = 0
    for (const { outcome, count, ...row } of refusalHistory.counts())
      if (row.vhost === vhost && (outcome === 'nack' || outcome === 'drop')) total += count
    const newest = matches.reverse().sort((one, other) => other.atMs - one.atMs)
    return ok<SearchedRefusals>({ matches: newest.slice(0, limit), kept, total })
  },
})
