/** Changes the name, type and arguments of a queue in place, with one metadata command. */

import { type FieldTable, fieldToPlain, longstr, type PlainTable, plainToTable, tableLookup } from '@warren/codec'
import { ok, type QueueName } from '@warren/kernel'
import { type ChangeQueue, GROUPS_BY_ROUTING_KEY, type Json, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { JSON_OBJECT, NO_INPUT } from '../registry/fields.ts'
import { runOnQueue } from '../registry/run-action.ts'

/** An omitted field keeps its value. */
export const QUEUE_CHANGE = z.object({
  name: z.string().optional(),
  type: z.string().optional(),
  arguments: JSON_OBJECT.optional().describe('The arguments to set; null removes one'),
  forget: z.boolean().default(false).describe('Stop accepting former names and arguments'),
})
type QueueChange = z.output<typeof QUEUE_CHANGE>

/** These arguments apply to one queue type only, and are removed when the type changes. */
const ARGUMENTS_OF_TYPE: { readonly [type: string]: readonly string[] } = {
  classic: ['x-queue-mode', 'x-queue-version', 'x-queue-master-locator'],
  quorum: [
    ...['x-quorum-initial-group-size', 'x-quorum-target-group-size', 'x-dead-letter-strategy'],
    ...['x-max-in-memory-length', 'x-max-in-memory-bytes'],
  ],
}

/** The permissions that a change needs depend on the new name and arguments: see `permissionsToChangeQueue`. */
export const changeQueue = defineQueueAction({
  name: 'changeQueue',
  summary: 'Change the name, type or arguments of a queue',
  input: QUEUE_CHANGE,
  permission: { tag: 'management' },
  runsOn: 'thisNode',
  async run({ app }, change, queue) {
    const command = changeCommand(queue, change)
    const outcome = command.ok ? await app.propose(command.value) : command
    return outcome.ok ? ok({ vhost: queue.vhost, name: change.name ?? queue.name }) : outcome
  },
})

export function changeCommand(queue: QueueRecord, change: QueueChange): Outcome<ChangeQueue> {
  const { name = queue.name, type, forget } = change
  const typeArgument = change.arguments?.['x-queue-type']
  if (type !== undefined && typeArgument !== undefined && typeArgument !== type) {
    return refusal('invalid', '"type" differs from the argument "x-queue-type"')
  }
  return ok({
    kind: 'changeQueue',
    uid: queue.uid,
    name: name as QueueName, // Validated with the command.
    forgets: forget,
    arguments: changedArguments(queue, change),
  })
}

function changedArguments({ arguments: declared, settings }: QueueRecord, change: QueueChange): FieldTable {
  const { type = settings.type, arguments: wanted = {} } = change
  const given = new Set(Object.keys(wanted))
  const isTyped = type !== settings.type
  const gone = isTyped ? ['x-queue-type', ...(ARGUMENTS_OF_TYPE[settings.type] ?? [])] : []
  const unchanged = declared.filter(({ name }) => !given.has(name) && !gone.includes(name))
  const values = Object.entries(wanted).filter(([, value]) => value !== null)
  const added = plainToTable(Object.fromEntries(values) as PlainTable) // JSON values are plain values.
  return [...unchanged, ...added, ...(isTyped ? [{ name: 'x-queue-type', value: longstr(type) }] : [])]
}

const GROUP_KEY = 'x-message-group-key'
const SINGLE = 'x-single-active-consumer'

/** Lets several consumers share a queue whose messages must stay in order per key: each key becomes a message group. */
export const spreadQueue = defineQueueAction({
  name: 'spreadQueue',
  summary: 'Spread a queue over several consumers by message group',
  input: z.object({ by: z.string().describe('header:NAME or routing-key') }),
  permission: { tag: 'management', queue: 'configure' },
  runsOn: 'thisNode',
  run(context, { by }, queue) {
    const key = by === 'routing-key' ? GROUPS_BY_ROUTING_KEY : /^header:(.+)$/s.exec(by)?.[1]
    if (key === undefined) return refusal('invalid', '"by" must be header:NAME or routing-key')
    return runOnQueue(context, changeQueue, queue, { arguments: { [GROUP_KEY]: key, [SINGLE]: null } })
  },
})

/** The queue delivers as it did before it was spread. Other changes since then are kept. */
export const joinQueue = defineQueueAction({
  name: 'joinQueue',
  summary: 'Join a spread queue',
  input: NO_INPUT,
  permission: { tag: 'management', queue: 'configure' },
  runsOn: 'thisNode',
  run(context, _input, queue) {
    const before = beforeSpreading(queue)
    if (before === undefined) return refusal('rejected', 'the queue is not spread')
    const restored = { [GROUP_KEY]: plainOf(before, GROUP_KEY), [SINGLE]: plainOf(before, SINGLE) }
    return runOnQueue(context, changeQueue, queue, { arguments: restored })
  },
})

/** Whether the queue can be joined. A queue that was declared with message groups cannot. */
export function isSpread(queue: QueueRecord): boolean {
  return beforeSpreading(queue) !== undefined
}

function beforeSpreading(queue: QueueRecord): FieldTable | undefined {
  const { original, declarations } = queue.former ?? { original: queue.arguments, declarations: [] }
  const now = plainOf(queue.arguments, GROUP_KEY)
  if (now === null) return undefined
  // An earlier spread by another key is skipped. A queue that always had groups returns to its first key.
  const ungrouped = [original, ...declarations].findLast((declared) => plainOf(declared, GROUP_KEY) === null)
  return ungrouped ?? (plainOf(original, GROUP_KEY) === now ? undefined : original)
}

/** Null, which removes the argument, if it is absent. */
function plainOf(declared: FieldTable, name: string): Json {
  const value = tableLookup(declared, name)
  return value === undefined ? null : (fieldToPlain(value) as Json)
}
