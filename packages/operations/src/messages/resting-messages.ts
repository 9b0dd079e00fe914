/** Messages that consumers have requeued, and that wait for their retry delay to end. */
import { ok } from '@warren/kernel'
import { defineQueueAction } from '../registry/action.ts'
import { NO_INPUT } from '../registry/fields.ts'

export const endPauses = defineQueueAction({
  name: 'endPauses',
  summary: 'End the retry delay of all delayed messages in a queue',
  input: NO_INPUT,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  run: ({ app }, _input, uid) => ok(app.endPauses(uid)),
})
