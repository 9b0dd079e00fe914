/** Declares a queue. Changes the name, type and arguments of a queue in place, with one metadata command. */

import { permissionsToChangeQueue, permissionsToDeclareQueue } from '@warren/auth'
import { type FieldTable, fieldToPlain, longstr, type PlainTable, plainToTable, tableLookup } from '@warren/codec'
import { type NodeId, ok, parseJson, type QueueName } from '@warren/kernel'
import {
  type ChangeQueue,
  GROUPS_BY_ROUTING_KEY,
  type Json,
  NAME_BYTES_MAX,
  type QueueRecord,
  tableProblem,
  withDefaultType,
} from '@warren/model'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import type { Place } from '../node/node-control.ts'
import { defineAction, defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { type Converted, doubleQuoted, invalid } from '../registry/entry-points.ts'
import { isJsonObject, JSON_OBJECT, VHOST } from '../registry/fields.ts'
import { type ChangePreview, previewChange } from './change-preview.ts'

/** Declares a queue on a chosen node. Without that choice, the HTTP API declares in a session, as a client does. */
export const declareQueue = defineAction({
  name: 'declareQueue',
  summary: 'Declare a queue',
  // The metadata validates the values.
  input: z.object({
    vhost: VHOST,
    name: z.custom<QueueName>(),
    durable: z.boolean(),
    autoDelete: z.boolean(),
    arguments: z.custom<FieldTable>(),
    leader: z.custom<NodeId>(),
  }),
  destroys: false,
  permission: {
    tag: 'management',
    resources: ({ vhost, name, arguments: table }, metadata) =>
      permissionsToDeclareQueue(name, table, metadata.queue(vhost, name) === undefined),
    text: 'configure the queue',
  },
  run({ app, node, user }, declared) {
    const queue = { ...declared, exclusive: false }
    const type = app.metadata.defaultQueueType(queue.vhost) ?? node.settings.defaultQueueType
    return app.propose({
      kind: 'declareQueue',
      ...queue,
      arguments: withDefaultType(queue.arguments, type, queue),
      serverNamed: false,
      mirrors: [],
      ...(user && { user: user.principal.name }),
    })
  },
})

/** An omitted field keeps its value. */
const QUEUE_CHANGE = z.object({
  name: z.string().optional(),
  type: z.string().optional(),
  arguments: JSON_OBJECT.optional().describe('The arguments to set; null removes one'),
  forget: z.boolean().default(false).describe('Stop accepting former names and arguments'),
})
type QueueChange = z.input<typeof QUEUE_CHANGE>
const CHANGE_INPUT = QUEUE_CHANGE.extend({ dry_run: z.boolean().default(false) })

/** These arguments apply to one queue type only, and are removed when the type changes. */
const ARGUMENTS_OF_TYPE: { readonly [type: string]: readonly string[] } = {
  classic: ['x-queue-mode', 'x-queue-version', 'x-queue-master-locator'],
  quorum: [
    ...['x-quorum-initial-group-size', 'x-quorum-target-group-size', 'x-dead-letter-strategy'],
    ...['x-max-in-memory-length', 'x-max-in-memory-bytes', 'x-quorum-priorities'],
  ],
}

export const changeQueue = defineQueueAction({
  name: 'changeQueue',
  summary: 'Change the name, type or arguments of a queue',
  input: CHANGE_INPUT,
  destroys: true,
  permission: {
    tag: 'management',
    resources: (change, _metadata, queue) =>
      permissionsToChangeQueue(queue, change.name ?? queue.name, plainToTable(change.arguments ?? {})),
    text: 'configure the queue; a new name also needs read and write on both names',
  },
  async run(place, change, queue): Promise<Outcome<ChangedQueue | ChangePreview>> {
    if (!change.dry_run) return applyChange(place, queue, change)
    const command = changeCommand(queue, change)
    return command.ok ? previewChange(place, queue, command.value) : command
  },
  dryRun(context, change, queue) {
    const command = changeCommand(queue, change)
    return command.ok ? effectsOfCommands(context, [command.value]) : command
  },
  route: {
    at: 'POST /queues/:vhost/:name/change',
    section: 'Queues',
    body: { schema: CHANGE_INPUT.strict(), toInput: encodable },
    responds: 'json',
  },
  commands: [
    {
      name: 'change_queue',
      section: 'Queues',
      summary: 'Changes the name, type or arguments of a queue, keeping its messages, bindings and consumers',
      options: [
        { flags: '--name <name>', text: 'new name; the old name keeps working as an alias' },
        { flags: '--type <type>', text: 'classic or quorum' },
        {
          flags: '--arguments <json>',
          text: 'arguments to change, such as {"x-max-priority":5}; null removes an argument',
          parse: parseArguments,
        },
        { flags: '--forget', text: 'stops accepting the former names and arguments of the queue' },
      ],
      banner: "Changing queue '<queue>' in vhost '{vhost}' ...",
      refusesUnknownOptions: true,
      errors: { invalid: '--type differs from x-queue-type in --arguments' },
      hasPlainErrors: true,
    },
  ],
})

function parseArguments(json: string): Converted<unknown> {
  const parsed = parseJson(doubleQuoted(json))
  if (!parsed.ok && parsed.error.kind !== 'syntax') return invalid(parsed.error.message)
  if (parsed.ok && isJsonObject(parsed.value)) return parsed
  return invalid('--arguments must be a JSON object, such as {"x-max-length":1000}')
}

/** Refuses a name or arguments that AMQP cannot carry. */
function encodable(change: z.output<typeof CHANGE_INPUT>): Converted<typeof change> {
  const bytes = Buffer.byteLength(change.name ?? '')
  if (bytes > NAME_BYTES_MAX) return invalid(`name must not be longer than ${NAME_BYTES_MAX} bytes, but has ${bytes}`)
  const problem = tableProblem(plainToTable(change.arguments ?? {}))
  return problem === undefined ? ok(change) : invalid(`arguments ${problem}`)
}

type ChangedQueue = { readonly vhost: string; readonly name: string }

async function applyChange({ app }: Place, queue: QueueRecord, change: QueueChange): Promise<Outcome<ChangedQueue>> {
  const command = changeCommand(queue, change)
  const outcome = command.ok ? await app.propose(command.value) : command
  return outcome.ok ? ok({ vhost: queue.vhost, name: change.name ?? queue.name }) : outcome
}

function changeCommand(queue: QueueRecord, change: QueueChange): Outcome<ChangeQueue> {
  const { name = queue.name, type, forget = false } = change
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
  destroys: false,
  permission: { tag: 'management', queue: 'configure' },
  run(context, { by }, queue) {
    const key = by === 'routing-key' ? GROUPS_BY_ROUTING_KEY : /^header:(.+)$/s.exec(by)?.[1]
    if (key === undefined) return refusal('invalid', '"by" must be header:NAME or routing-key')
    return applyChange(context, queue, { arguments: { [GROUP_KEY]: key, [SINGLE]: null } })
  },
  route: { at: 'POST /queues/:vhost/:name/spread', section: 'Queues', responds: 'json' },
  commands: [
    {
      name: 'spread_queue',
      section: 'Queues',
      summary: 'Splits a queue into message groups, so that many consumers can share it while order is kept per key',
      usage: '[--vhost <vhost>] <queue> --by <key>',
      options: [{ flags: '--by <key>', text: 'group key: header:<name> or routing-key' }],
      banner: "Spreading queue '<queue>' in vhost '{vhost}' ...",
      errors: { invalid: '--by must be header:NAME or routing-key' },
      hasPlainErrors: true,
    },
  ],
})

/** The queue delivers as it did before it was spread. Other changes since then are kept. */
export const joinQueue = defineQueueAction({
  name: 'joinQueue',
  summary: 'Join a spread queue',
  destroys: false,
  permission: { tag: 'management', queue: 'configure' },
  run(context, _input, queue) {
    const before = beforeSpreading(queue)
    if (before === undefined) return refusal('rejected', 'the queue is not spread')
    const restored = { [GROUP_KEY]: plainOf(before, GROUP_KEY), [SINGLE]: plainOf(before, SINGLE) }
    return applyChange(context, queue, { arguments: restored })
  },
  route: { at: 'POST /queues/:vhost/:name/join', section: 'Queues', responds: 'json' },
  commands: [
    {
      name: 'unspread_queue',
      aliases: ['join_queue'],
      sentAs: 'join_queue',
      section: 'Queues',
      summary: 'Undoes spread_queue: the queue delivers its messages as it did before',
      banner: "Undoing the spread of queue '<queue>' in vhost '{vhost}' ...",
      errors: { rejected: 'The queue is not spread' },
      hasPlainErrors: true,
    },
  ],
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

export const checkSpread = defineQueueAction({
  name: 'checkSpread',
  summary: 'Check whether a queue is spread',
  destroys: false,
  permission: { tag: 'management' },
  run: (_context, _input, queue) => ok(isSpread(queue)),
  route: { at: 'GET /queues/:vhost/:name/spread', section: 'Queues', responds: 'json', wrapIn: 'spread' },
})
