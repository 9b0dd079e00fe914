/** `list_unresponsive_queues`: the queues that are not down, and whose leader does not respond. */

import type { NodeId, VhostName } from '@warren/kernel'
import type { MemberRecord, QueueRecord } from '@warren/model'
import { type Columns, isQueueDown, membersOf, queueNumbers, toRow, typedTable } from '@warren/operations'
import { type AppContext, flagOption, vhostOption } from '../adapter/command.ts'
import { chosenColumns } from './columns.ts'
import type { Listed } from './list-commands.ts'
import { replicaPid } from './list-queues.ts'

type QueueItem = { readonly record: QueueRecord; readonly members: ReadonlyMap<NodeId, MemberRecord> }

const COLUMNS: Columns<QueueItem> = {
  name: ({ record }) => record.name,
  durable: ({ record }) => record.durable,
  auto_delete: ({ record }) => record.autoDelete,
  arguments: ({ record }) => typedTable(record.arguments),
  pid: (item) => replicaPid(item, item.record.leader),
  recoverable_slaves: (item) =>
    item.record.syncSet.filter((node) => node !== item.record.leader).map((node) => replicaPid(item, node)),
}

export async function listUnresponsiveQueues(context: AppContext): Promise<Listed> {
  const { app, node, request } = context
  const columns = chosenColumns(request.columns, Object.keys(COLUMNS), ['name'])
  const members = membersOf({ app })
  const isAsked = (record: QueueRecord): boolean =>
    !isQueueDown(record, members) && !(flagOption(request, 'local') && record.leader !== node.id)
  const records = [...app.metadata.queues(vhostOption(request) as VhostName)].filter(isAsked) // Only looked up.
  const answered = await queueNumbers(context, records, { contents: false, warnings: [] })
  // A queue that was deleted or changed meanwhile is not reported.
  const unresponsive = records.filter(
    (record) => !answered.has(record.uid) && app.metadata.queueByUid(record.uid) === record,
  )
  return { rows: unresponsive.map((record) => toRow({ record, members }, COLUMNS, columns)), warnings: [] }
}
