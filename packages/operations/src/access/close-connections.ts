/** Closes the connections of the whole cluster. Only an administrator may close another user's. */

import { setTimeout as sleep } from 'node:timers/promises'
import { ok } from '@warren/kernel'
import { z } from 'zod'
import { visibleEffects } from '../effects/command-effects.ts'
import { closingEffects, listConnections } from '../effects/connection-effects.ts'
import { applicationOfRow } from '../lists/applications.ts'
import { NOT_OWN, rowsOf } from '../lists/client-actions.ts'
import { closeClientConnection } from '../lists/clients.ts'
import type { Row } from '../lists/columns.ts'
import { parseProcessId } from '../lists/process-id.ts'
import { type ActionContext, actionErrorText, defineAction, type Outcome, refusal } from '../registry/action.ts'
import { combinedEffects } from '../registry/effects.ts'
import type { Parse } from '../registry/entry-points.ts'

/** An absent field selects all. `isLocal` selects the connections of this node, whatever their vhost. */
const SELECTION = z.object({
  pid: z.string().optional(),
  name: z.string().optional(),
  user: z.string().optional(),
  application: z.string().optional(),
  vhost: z.string().optional(),
  isLocal: z.boolean().default(false),
})
const DELAY_MS_MAX = 60_000
const REASON = { name: 'explanation', text: 'Reason that is sent to the client', field: 'reason' } as const
const CLOSING = { section: 'Operations', fixed: { vhost: undefined, skipsFailures: true } } as const

const parsePid: Parse = (text) =>
  parseProcessId(text) === undefined
    ? { ok: false, error: { kind: 'rejected', text: `Error:\n{:invalid_pid_syntax, ${JSON.stringify(text)}}` } }
    : ok(text)

export const closeConnections = defineAction({
  name: 'closeConnections',
  summary: 'Close connections',
  input: SELECTION.extend({
    reason: z.string(),
    /** 0 means no limit. */
    limit: z.number().default(0),
    delayMs: z.number().default(0),
    /** Logs a connection whose node does not respond, and continues. */
    skipsFailures: z.boolean().default(false),
  }),
  destroys: true,
  permission: { tag: 'management' },
  async run(context, { reason, limit, delayMs, skipsFailures, ...selection }): Promise<Outcome<{ closed: number }>> {
    const rows = await permitted(context, selection, limit)
    if (!rows.ok) return rows
    let closed = 0
    for (const { pid } of rows.value) {
      const parsed = parseProcessId(String(pid))
      if (parsed?.kind !== 'connection') continue
      if (closed > 0 && delayMs > 0) await sleep(Math.min(delayMs, DELAY_MS_MAX))
      const outcome = await closeClientConnection(context, parsed.id, reason)
      if (!outcome.ok && !skipsFailures) return outcome
      const { node, serial } = parsed.id
      if (outcome.ok) closed += 1
      else context.log?.warn('connection not closed', { node, serial, reason: actionErrorText(outcome.error) })
    }
    return ok({ closed })
  },
  async dryRun(context, { reason: _reason, limit, delayMs: _delayMs, skipsFailures: _skips, ...selection }) {
    const rows = await permitted(context, selection, limit)
    if (!rows.ok) return rows
    const pids = new Set(rows.value.map(({ pid }) => pid))
    const { connections, unknown } = await listConnections(context)
    const closed = connections.filter(({ pid }) => pids.has(pid))
    const found = await closingEffects(context, closed, 'an operator closes it')
    return ok(visibleEffects(context, combinedEffects(found, { unknown })))
  },
  commands: [
    {
      ...CLOSING,
      name: 'close_all_connections',
      summary: 'Instructs the broker to close all connections for the specified vhost or entire node',
      usage: '[--vhost <vhost> --limit <limit>] [-n <node> --global] [--per-connection-delay <delay>] <explanation>',
      arguments: [REASON],
      options: [
        { flags: '--global', text: 'all connections of the target node, in all virtual hosts', field: 'isLocal' },
        { flags: '--limit <limit>', text: 'maximum number of connections to close', isNumber: true },
        {
          flags: '--per-connection-delay <delay>',
          text: 'delay between two connections, in milliseconds',
          field: 'delayMs',
          isNumber: true,
        },
      ],
      fixed: { skipsFailures: true },
      output: { kind: 'text', text: 'Closed {value.closed} connections' },
    },
    {
      ...CLOSING,
      name: 'close_all_user_connections',
      summary: 'Instructs the broker to close all connections of the specified user',
      arguments: [{ name: 'username', text: 'user whose connections are closed on all nodes', field: 'user' }, REASON],
      banner: 'Closing connections of user <username>, reason: <explanation>...',
    },
    {
      ...CLOSING,
      name: 'close_connection',
      summary:
        'Instructs the broker to close the connection associated with a process id, as list_connections pid shows it',
      arguments: [
        {
          name: 'connection pid',
          text: 'Connection id, as list_connections pid shows it',
          field: 'pid',
          parse: parsePid,
        },
        REASON,
      ],
      banner: 'Closing connection <connection pid>, reason: <explanation>...',
    },
  ],
})

async function permitted(
  context: ActionContext,
  selection: z.output<typeof SELECTION>,
  limit: number,
): Promise<Outcome<readonly Row[]>> {
  const rows = await selected(context, selection)
  if (selection.name !== undefined && rows.length === 0) return refusal('missing', `'${selection.name}' is not open`)
  const { user } = context
  const owners = selection.user === undefined ? rows.map((row) => row['user']) : [selection.user]
  if (user?.isAdministrator === false && owners.some((owner) => owner !== user.principal.name)) return NOT_OWN
  return ok(limit > 0 ? rows.slice(0, limit) : rows)
}

/** A process id is not looked up: as in RabbitMQ, an unknown one is not an error. */
async function selected(
  context: ActionContext,
  { pid, isLocal, ...fields }: z.output<typeof SELECTION>,
): Promise<readonly Row[]> {
  if (pid !== undefined) return [{ pid }]
  const { rows } = await rowsOf(
    context,
    { what: 'connections', columns: ['pid', 'name', 'user', 'vhost', 'user_provided_name', 'details'] },
    isLocal,
  )
  const wanted = Object.entries(isLocal ? { ...fields, vhost: undefined } : fields)
  const found = rows
    .map((row): Row => ({ ...row, application: applicationOfRow(row) }))
    .filter((row) => wanted.every(([column, value]) => value === undefined || row[column] === value))
  return fields.name === undefined ? found : found.slice(0, 1)
}
