/**
 * Lists the clients of the whole cluster. A user sees their own, and with the monitoring tag those of all
 * users.
 */

import { ok } from '@warren/kernel'
import type { Json } from '@warren/model'
import { z } from 'zod'
import { nextSlice } from '../node/activity.ts'
import { reachableSiblings } from '../node/group-view.ts'
import {
  type ActionContext,
  actionErrorText,
  defineAction,
  type Outcome,
  refusal,
  seesUser,
} from '../registry/action.ts'
import { STRINGS, VHOSTS } from '../registry/fields.ts'
import { runOnNode } from '../registry/run-action.ts'
import {
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  type Gathered,
  gatherRows,
  type ListQuery,
  listRows,
  localRows,
} from './clients.ts'
import type { Row } from './columns.ts'

const WHAT = z.enum(['connections', 'channels'])
export const NOT_OWN = refusal('forbidden', 'User not authorised to access object')

/** `columns` must include `user` for an HTTP user, and `vhost` if the input has one. */
export const listClients = defineAction({
  name: 'listClients',
  summary: 'List connections or channels',
  input: z.object({
    what: WHAT,
    columns: STRINGS,
    pids: STRINGS.optional(),
    vhost: z.string().optional(),
    isLocal: z.boolean().default(false),
  }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhost, isLocal, ...query }) {
    const { rows, warnings } = await rowsOf(context, query, isLocal)
    const visible = rows.filter(
      (row) => seesUser(context, row['user']) && (vhost === undefined || row['vhost'] === vhost),
    )
    return ok({ rows: visible, warnings })
  },
})

export async function rowsOf(context: ActionContext, query: ListQuery, isLocal: boolean): Promise<Gathered> {
  if (!isLocal) return gatherRows(context, query)
  const others = await Promise.all(reachableSiblings(context).map((id) => runOnNode(context, listRows, id, query)))
  return {
    rows: (await localRows(context, query)).concat(...others.map((outcome) => (outcome.ok ? outcome.value : []))),
    warnings: others.flatMap((outcome) => (outcome.ok ? [] : actionErrorText(outcome.error))),
  }
}

export const showClient = defineAction({
  name: 'showClient',
  summary: 'Get a connection or a channel',
  input: z.object({ what: WHAT, name: z.string() }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { what, name }): Promise<Outcome<Row>> {
    const columns = Object.keys(what === 'connections' ? CONNECTION_COLUMNS : CHANNEL_COLUMNS)
    const row = (await gatherRows(context, { what, columns })).rows.find((one) => one['name'] === name)
    if (row === undefined) return refusal('missing', `'${name}' is not open`)
    return seesUser(context, row['user']) ? ok(row) : NOT_OWN
  },
})

/** `users` has the user of each channel, and is gathered only for an HTTP user, who needs the column `channel_name`. */
export const listConsumers = defineAction({
  name: 'listConsumers',
  summary: 'List consumers',
  input: z.object({ vhosts: VHOSTS, columns: STRINGS }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhosts, columns }) {
    const { rows, warnings } = await gatherRows(context, { what: 'consumers', columns: [...columns, 'vhost'] })
    await nextSlice()
    const channels = context.user && (await gatherRows(context, { what: 'channels', columns: ['name', 'user'] }))
    const users = new Map<string, Json>(channels?.rows.map((row) => [String(row['name']), row['user'] ?? '']))
    const wanted = new Set<unknown>(vhosts)
    const isShown = (row: Row) => seesUser(context, users.get(String(row['channel_name']))) && wanted.has(row['vhost'])
    return ok({ rows: rows.filter(isShown), users, warnings })
  },
})
