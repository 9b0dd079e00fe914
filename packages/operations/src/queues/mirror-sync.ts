/** Starts or cancels the synchronisation of a queue's mirrors, on the queue's leader. */
import { ok } from '@warren/kernel'
import { isStream } from '@warren/model'
import { z } from 'zod'
import { defineQueueAction, refusal } from '../registry/action.ts'

/** The result is the number of mirrors affected; null if the node does not lead the queue. */
export const syncMirrors = defineQueueAction({
  name: 'mirrorSync',
  summary: 'Start or cancel mirror synchronisation',
  input: z.object({ action: z.enum(['sync', 'cancel']) }),
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'queueLeader',
  run({ app }, { action }, uid) {
    const record = app.metadata.queueByUid(uid)
    if (record !== undefined && isStream(record))
      return refusal('rejected', 'a stream synchronises its replicas itself')
    const mirrors = app.leaderQueue(uid)?.mirrors
    return ok((action === 'sync' ? mirrors?.sync() : mirrors?.cancelSync()) ?? null)
  },
})
