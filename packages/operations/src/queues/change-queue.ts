/** Changes the name, the type and the arguments of a queue in place, by one change of the metadata: see `changeQueue` of the model. */
import type { Unavailable } from '@warren/cluster'
import { type FieldTable, longstr, type PlainTable, plainToTable } from '@warren/codec'
import type { QueueName, Result } from '@warren/kernel'
import type { ChangeQueue, CommandOk, DomainError, QueueRecord } from '@warren/model'
import type { AppControl } from '../node/node-control.ts'

/** What is left out stays as it is. */
export interface QueueWishes {
  readonly name?: string
  readonly type?: string
  /** By name; null for one that is to go. */
  readonly arguments?: { readonly [name: string]: unknown }
  /** Former names, and arguments that it was declared with, hold no more. */
  readonly forgets: boolean
}

export type ChangeRefusal = DomainError | Unavailable

/** They say something of one type only, and nothing that a queue of the other one would be without: they go with it. */
const ARGUMENTS_OF_TYPE: { readonly [type: string]: readonly string[] } = {
  classic: ['x-queue-mode', 'x-queue-version', 'x-queue-master-locator'],
  quorum: [
    ...['x-quorum-initial-group-size', 'x-quorum-target-group-size', 'x-dead-letter-strategy'],
    ...['x-max-in-memory-length', 'x-max-in-memory-bytes'],
  ],
}

export async function changeQueue(
  app: Pick<AppControl, 'propose'>,
  queue: QueueRecord,
  wishes: QueueWishes,
): Promise<Result<CommandOk, ChangeRefusal>> {
  return await app.propose(changeCommand(queue, wishes))
}

export function changeCommand(queue: QueueRecord, wishes: QueueWishes): ChangeQueue {
  const { name = queue.name } = wishes
  return {
    kind: 'changeQueue',
    uid: queue.uid,
    name: name as QueueName, // Validated with the command.
    forgets: wishes.forgets,
    arguments: changedArguments(queue, wishes),
  }
}

export function changedArguments({ arguments: declared, settings }: QueueRecord, wishes: QueueWishes): FieldTable {
  const { type = settings.type, arguments: wanted = {} } = wishes
  const given = new Set(Object.keys(wanted))
  const isTyped = type !== settings.type
  const gone = isTyped ? ['x-queue-type', ...(ARGUMENTS_OF_TYPE[settings.type] ?? [])] : []
  const kept = declared.filter(({ name }) => !given.has(name) && !gone.includes(name))
  const values = Object.entries(wanted).filter(([, value]) => value !== null)
  const added = plainToTable(Object.fromEntries(values) as PlainTable) // JSON has nothing else.
  return [...kept, ...added, ...(isTyped ? [{ name: 'x-queue-type', value: longstr(type) }] : [])]
}
