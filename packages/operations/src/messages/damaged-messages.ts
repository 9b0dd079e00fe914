/** Messages that were damaged on disk and have no other replica. Their queue lists them until an operator clears the list. */

import { ok } from '@warren/kernel'
import { defineAction, defineQueueAction, seesVhost } from '../registry/action.ts'
import { runOnAllNodes } from '../registry/run-action.ts'

/** A run of consecutive messages of one queue. */
export type DamagedRow = {
  readonly vhost: string
  readonly queue: string
  /** The index of the first message. */
  readonly index: number
  readonly messages: number
  /** The node, the message log segment and the offset of the first message. */
  readonly node: string
  readonly file: string
  readonly offset: number
  /** When they were found, in ms since 1970. */
  readonly found: number
}

export const damagedOnNode = defineAction({
  name: 'damaged',
  summary: 'List the damaged messages of the queues that a node leads',
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run({ app }) {
    const rows = [...app.ledQueues()].flatMap(({ record: { vhost, name: queue }, lost }) =>
      lost.map(({ first, count, node, file, offset, foundMs }): DamagedRow => {
        return { vhost, queue, index: first, messages: count, node, file, offset, found: foundMs }
      }),
    )
    return ok(rows)
  },
})

/** The result is the number of messages that were listed. */
export const forgetDamaged = defineQueueAction({
  name: 'forgetDamaged',
  summary: 'Clear the list of damaged messages of a queue',
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  run: ({ app }, _input, uid) => ok(app.leaderQueue(uid)?.forgetLost() ?? 0),
  route: { at: 'DELETE /damaged-messages/:vhost/:name', section: 'Messages' },
  commands: [
    {
      name: 'forget_damaged_messages',
      section: 'Queues',
      summary: 'Discards the damaged messages of a queue',
      banner: "Forgetting damaged messages of queue '<queue>' in vhost '{vhost}' ...",
      output: { kind: 'text', text: 'Cleared the records of {value} damaged messages' },
    },
  ],
})

export const listDamaged = defineAction({
  name: 'listDamaged',
  summary: 'List messages damaged on disk',
  destroys: false,
  permission: { tag: 'management' },
  async run(context) {
    const { answers, warnings } = await runOnAllNodes(context, damagedOnNode, {})
    const rows = answers.flatMap(({ value }) => value).filter(({ vhost }) => seesVhost(context, vhost))
    return ok({ rows, warnings })
  },
  route: { at: 'GET /damaged-messages', section: 'Messages', responds: 'list', field: 'rows' },
  commands: [
    {
      name: 'list_damaged_messages',
      section: 'Queues',
      summary: 'Lists messages that are unreadable on disk and have no intact replica',
      banner: 'Listing damaged messages ...',
      output: { kind: 'list', preset: 'vhost queue index messages node file offset found', field: 'rows' },
    },
  ],
})

export const listDamagedOfQueue = defineQueueAction({
  name: 'listDamagedOfQueue',
  summary: 'List the damaged messages of a queue',
  destroys: false,
  permission: { tag: 'management' },
  async run(context, _input, { vhost, name }) {
    const { answers } = await runOnAllNodes(context, damagedOnNode, {})
    return ok(answers.flatMap(({ value }) => value).filter((row) => row.vhost === vhost && row.queue === name))
  },
  route: { at: 'GET /damaged-messages/:vhost/:name', section: 'Messages', responds: 'list' },
})
