/** The commands that close client connections. */
import { setTimeout as sleep } from 'node:timers/promises'
import {
  actionErrorText,
  closeClientConnection,
  gatherRows,
  localRows,
  type ProcessId,
  parseProcessId,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import {
  type AppContext,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  numberOption,
  vhostOption,
} from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const CONNECTION_COMMANDS: ControlCommandTable = {
  close_connection: { needs: 'running', arguments: 2, run: closeOne },
  close_all_connections: { needs: 'running', arguments: 1, run: closeAll },
  close_all_user_connections: { needs: 'running', arguments: 2, run: closeAllOfUser },
}

const DELAY_MS_MAX = 60_000

async function closeOne(context: AppContext, text: string, reason: string): Promise<ControlReply> {
  const parsed = parseProcessId(text)
  if (parsed === undefined) return refused(`Error:\n{:invalid_pid_syntax, ${JSON.stringify(text)}}`)
  // As in RabbitMQ, an unknown connection is not an error.
  if (parsed.kind === 'connection') await close(context, parsed.id, reason)
  return DONE
}

async function closeAll(context: AppContext, reason: string): Promise<ControlReply> {
  const { request } = context
  const limit = numberOption(request, 'limit') ?? 0
  const delayMs = Math.min(numberOption(request, 'per-connection-delay') ?? 0, DELAY_MS_MAX)
  const pids = await chosenPids(context)
  let closed = 0
  for (const pid of limit > 0 ? pids.slice(0, limit) : pids) {
    const parsed = parseProcessId(String(pid))
    if (parsed?.kind !== 'connection') continue
    if (closed > 0 && delayMs > 0) await sleep(delayMs)
    await close(context, parsed.id, reason)
    closed += 1
  }
  return done({ closed })
}

/** Closes the user's connections on all nodes. */
async function closeAllOfUser(context: AppContext, user: string, reason: string): Promise<ControlReply> {
  const { rows } = await gatherRows(context, { what: 'connections', columns: ['pid', 'user'] })
  for (const row of rows) {
    const parsed = parseProcessId(String(row['pid']))
    if (row['user'] === user && parsed?.kind === 'connection') await close(context, parsed.id, reason)
  }
  return DONE
}

/** With `--global`, all connections of this node; otherwise the connections of one vhost on all nodes. */
async function chosenPids({ app, node, request }: AppContext): Promise<readonly Json[]> {
  const list = { what: 'connections', columns: ['pid', 'vhost'] } as const
  if (flagOption(request, 'global')) return (await localRows({ app, node }, list)).map((row) => row['pid'] ?? '')
  const { rows } = await gatherRows({ app, node }, list)
  const vhost = vhostOption(request)
  return rows.filter((row) => row['vhost'] === vhost).map((row) => row['pid'] ?? '')
}

async function close(context: AppContext, id: ProcessId, reason: string): Promise<void> {
  const closed = await closeClientConnection(context, id, reason)
  if (closed.ok) return
  context.log.warn('connection not closed', { node: id.node, serial: id.serial, reason: actionErrorText(closed.error) })
}
