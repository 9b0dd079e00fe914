/** Messages that were damaged on disk: list_damaged_messages forget_damaged_messages. */
import { forgetDamaged, listDamaged } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, type ControlCommandTable, done, exactArguments } from '../../adapter/command.ts'
import { queueRefusal, refused } from '../../adapter/failures.ts'
import { findQueue } from '../queues/queue-commands.ts'

export const DAMAGE_COMMANDS: ControlCommandTable = {
  list_damaged_messages: { needs: 'running', run: list },
  forget_damaged_messages: { needs: 'running', run: forget },
}

async function list(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 0)
  const { rows, warnings } = await listDamaged(context)
  for (const row of rows) context.emitRow(row)
  return done({ warnings })
}

async function forget(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 1)
  const record = await findQueue(context)
  if (record === undefined) return queueRefusal('Queue not found')
  const forgotten = await forgetDamaged(context, record)
  if (!forgotten.ok) return refused(forgotten.error.text)
  return done(forgotten.value)
}
