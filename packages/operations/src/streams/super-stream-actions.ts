/** Creates super streams, and adds partitions to them. */

import { type FieldTable, fieldInteger, longstr, plainToTable, tableLookup } from '@warren/codec'
import { type ExchangeName, fail, ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import { PARTITIONS_AFTER_ARGUMENT, type QueueRecord } from '@warren/model'
import {
  addSuperStreamPartitions,
  createSuperStream,
  type NewPartitions,
  PARENT_END_STATE,
  SUPER_STREAM_PARTITIONS_MAX as PARTITIONS_MAX,
  type SuperStreamError,
  type SuperStreamHost,
} from '@warren/streams'
import { z } from 'zod'
import { type ActionContext, defineAction, type Outcome, type RequiredAccess, refusal } from '../registry/action.ts'
import { EXCHANGE, JSON_OBJECT, QUEUE_UID, VHOST, VHOSTS } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'
import { extendGroups } from './group-actions.ts'
import { allOf, partitionRecords } from './partitions.ts'
import { askStream } from './stream-access.ts'

const PARTITIONS_DEFAULT = 3
const COUNT = z.int().min(1).max(PARTITIONS_MAX)
export const SUPER_STREAM = { vhost: VHOST, name: EXCHANGE }
const TO_CREATE_PARTITIONS = 'configure and read the exchange, and configure and write its partitions'

export interface SuperStream {
  readonly vhost: VhostName
  readonly name: ExchangeName
}

export const addSuperStream = defineAction({
  name: 'addSuperStream',
  summary: 'Create a super stream, with the leaders of its partitions spread over the nodes',
  input: z.object({
    ...SUPER_STREAM,
    partitions: COUNT.optional(),
    binding_keys: z.array(z.string().min(1)).min(1).max(PARTITIONS_MAX).optional(),
    arguments: JSON_OBJECT.optional(),
  }),
  destroys: false,
  permission: {
    tag: 'management',
    resources: (input) => toCreatePartitions(input.name, bindingKeysOf(input)),
    text: TO_CREATE_PARTITIONS,
  },
  async run(context, { partitions, binding_keys: bindingKeys, arguments: given = {}, ...superStream }) {
    if (partitions !== undefined && bindingKeys !== undefined)
      return refusal('invalid', 'give either partitions or binding keys')
    const keys = bindingKeysOf({ partitions, binding_keys: bindingKeys })
    if (keys.length > context.node.settings.superStreamPartitionsMax) return tooManyPartitions(context)
    if (new Set(keys).size < keys.length) return refusal('invalid', 'the binding keys must differ')
    const streamArguments = [
      { name: 'x-queue-type', value: longstr('stream') },
      ...plainToTable(given).filter((entry) => entry.name !== 'x-queue-type'),
    ]
    return createPartitions(context, superStream, keys, streamArguments, createSuperStream)
  },
  commands: [
    {
      name: 'add_super_stream',
      section: 'Streams',
      summary: 'Creates a super stream: an exchange, its partitions and their bindings',
      usage: '<super-stream> [--vhost <vhost>] [--partitions <partitions> | --binding-keys <keys>] [<option> ...]',
      arguments: [{ name: 'super-stream', text: 'super stream name', field: 'name' }],
      options: [
        { flags: '--partitions <partitions>', text: 'number of partitions (default 3)', isNumber: true },
        {
          flags: '--binding-keys <keys>',
          text: 'comma-separated binding keys, one for each partition',
          field: 'binding_keys',
          parse: (text) => ok(text.split(',').map((key) => key.trim())),
        },
        { flags: '--max-length-bytes <size>', text: 'maximum size of each partition, such as 20gb' },
        { flags: '--max-age <age>', text: 'maximum age of messages, such as PT10M30S, P5DT8H or 7D' },
        { flags: '--stream-max-segment-size-bytes <size>', text: 'size of the segment files, such as 500mb' },
        { flags: '--leader-locator <locator>', text: 'balanced (default) or client-local' },
        { flags: '--initial-cluster-size <size>', text: 'number of replicas of each partition', isNumber: true },
        { flags: '--compaction-key <header>', text: 'keep only the latest message for each value of this header' },
      ],
      banner: 'Adding a super stream ...',
      output: { kind: 'text', text: 'Super stream <super-stream> has been created\n' },
      refusesEmpty: 'super stream name',
    },
  ],
})

/**
 * With a multiple of the present number, every key either stays or moves to a new partition. With any other number, keys
 * would also move between the present partitions, where no offset separates their old messages from their new ones.
 */
export const addPartitions = defineAction({
  name: 'addPartitions',
  summary:
    'Raise the number of partitions of a super stream to a multiple, keeping the order per key for consumer groups',
  input: z.object({ ...SUPER_STREAM, partitions: COUNT }),
  destroys: false,
  permission: {
    tag: 'management',
    resources({ vhost, name, partitions: total }, metadata) {
      const existing = partitionRecords(metadata, vhost, name)
      return existing === undefined ? [] : toCreatePartitions(name, numberedKeys(existing.length, total))
    },
    text: TO_CREATE_PARTITIONS,
  },
  async run(context, { partitions: total, ...superStream }) {
    const found = partitionsOf(context, superStream)
    if (!found.ok) return found
    const existing = found.value
    const { length } = existing
    if (existing[0] === undefined || total % length !== 0) {
      const advice = `the new number must be a multiple, such as ${length * 2}, so that each key stays in order`
      return refusal('rejected', `the super stream has ${length} partitions: ${advice}`)
    }
    const begun = unfinishedTotal(context, superStream, length)
    // An interrupted addition must be completed, even if the limit has been lowered since.
    if (begun === undefined && total > Math.max(length, context.node.settings.superStreamPartitionsMax))
      return tooManyPartitions(context)
    if (begun !== undefined && begun !== total) {
      return refusal('rejected', `an addition was interrupted: complete it first by asking for ${begun} partitions`)
    }
    if (context.app.metadata.router.boundStreams(superStream.vhost, superStream.name)?.length !== length) {
      return refusal(
        'rejected',
        'a partition is bound twice, so keys would move between partitions: remove one binding',
      )
    }
    const created = await createPartitions(
      context,
      superStream,
      numberedKeys(length, total),
      existing[0].arguments,
      (host, spec) => addSuperStreamPartitions(host, spec, existing, begun !== undefined),
    )
    if (!created.ok) return created
    const added = partitionRecords(context.app.metadata, superStream.vhost, superStream.name)?.slice(length) ?? []
    const recorded = await recordParentEnds(context, existing, added)
    const extended = recorded.ok ? await extendGroups(context, existing, added) : recorded
    return extended.ok ? recorded : extended
  },
  route: { at: 'POST /stream/super-streams/:vhost/:name/partitions', section: 'Streams' },
  commands: [
    {
      name: 'grow_super_stream',
      section: 'Streams',
      summary: 'Adds partitions to a super stream while its clients run',
      usage: '<super-stream> <partitions> [--vhost <vhost>]',
      arguments: [
        { name: 'super-stream', text: 'super stream name', field: 'name' },
        { name: 'partitions', text: 'the new total, a multiple of the current one' },
      ],
      banner: 'Growing super stream <super-stream> to <partitions> partitions ...',
      refusesEmpty: 'super stream name',
    },
  ],
})

/** Part of `addPartitions`. */
export const flushStreams = defineAction({
  name: 'flushStreams',
  summary: 'Wait until the earlier publishes of this node to these streams are committed',
  input: z.object({ uids: z.array(QUEUE_UID).max(PARTITIONS_MAX) }),
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'allNodes',
  async run(place, { uids }) {
    const records = uids.flatMap((uid) => place.app.metadata.queueByUid(uid) ?? [])
    const flushed = records.map((record) =>
      askStream<null>(place, record, (stream, done) => stream.flush((result) => done(result.ok ? ok(null) : result))),
    )
    return allOf(await Promise.all(flushed))
  },
})

/** Every node routes to the new partitions by now. Without these ends, groups work them out after a delay. */
async function recordParentEnds(
  context: ActionContext,
  parents: readonly QueueRecord[],
  added: readonly QueueRecord[],
): Promise<Outcome<{ readonly added: readonly string[]; readonly warnings: readonly string[] }>> {
  const { warnings } = await runOnAllNodes(context, flushStreams, { uids: parents.map(({ uid }) => uid) })
  const recorded = (warnings.length > 0 ? [] : added).map(async (record, index) => {
    const parent = parents[index % parents.length] ?? record
    const end = await askStream<number>(context, parent, (stream, done) => stream.resolve({ kind: 'next' }, done))
    if (!end.ok) return end
    const state = { kind: 'state', name: PARENT_END_STATE, value: String(end.value) } as const
    return askStream<void>(context, record, (stream, done) => stream.track([state], done))
  })
  const outcome = allOf(await Promise.all(recorded))
  return outcome.ok ? ok({ added: added.map(({ name }) => name), warnings }) : outcome
}

async function createPartitions(
  context: ActionContext,
  { vhost, name }: SuperStream,
  keys: readonly string[],
  streamArguments: FieldTable,
  create: (host: SuperStreamHost, spec: NewPartitions) => Promise<Result<void, SuperStreamError>>,
): Promise<Outcome<void>> {
  const { app, node, user } = context
  const partitions = keys.map((bindingKey) => ({ name: partitionName(name, bindingKey), bindingKey }))
  const outcome = await create(
    { nodeId: node.id, timers: app.timers, metadata: () => app.metadata, propose: (command) => app.propose(command) },
    { vhost, exchange: name, partitions, streamArguments, user: user?.principal.name },
  )
  if (outcome.ok) return outcome
  const { error } = outcome
  if (error.kind !== 'nameTaken') return fail(error)
  const taken = error.entity === 'exchange' ? 'super stream or exchange' : 'stream or queue'
  return refusal('rejected', `the ${taken} '${error.name}' already exists in vhost '${vhost}'`)
}

function tooManyPartitions({ node }: ActionContext): Outcome<never> {
  const max = node.settings.superStreamPartitionsMax
  return refusal('invalid', `the number of partitions must not exceed ${max} (stream.max_super_stream_partitions)`)
}

/** The number of partitions that an interrupted addition aimed at. */
function unfinishedTotal({ app }: ActionContext, { vhost, name }: SuperStream, count: number): number | undefined {
  for (const binding of app.metadata.bindings(vhost)) {
    const after = binding.source === name ? tableLookup(binding.arguments, PARTITIONS_AFTER_ARGUMENT) : undefined
    const total = Number(after && fieldInteger(after))
    if (total > count) return total
  }
  return undefined
}

export function partitionsOf(
  { app, user }: ActionContext,
  { vhost, name }: SuperStream,
): Outcome<readonly QueueRecord[]> {
  const records = user?.seesVhost(vhost) === false ? undefined : partitionRecords(app.metadata, vhost, name)
  return records === undefined ? refusal('missing', `no super stream '${name}' in vhost '${vhost}'`) : ok(records)
}

function toCreatePartitions(name: string, keys: readonly string[]): readonly RequiredAccess[] {
  const onPartitions = keys.flatMap((key): RequiredAccess[] => [
    { access: 'configure', kind: 'queue', name: partitionName(name, key) },
    { access: 'write', kind: 'queue', name: partitionName(name, key) },
  ])
  return [{ access: 'configure', kind: 'exchange', name }, { access: 'read', kind: 'exchange', name }, ...onPartitions]
}

function bindingKeysOf(input: {
  partitions?: number | undefined
  binding_keys?: string[] | undefined
}): readonly string[] {
  return input.binding_keys ?? numberedKeys(0, input.partitions ?? PARTITIONS_DEFAULT)
}

function partitionName(superStream: string, key: string): QueueName {
  return `${superStream}-${key}` as QueueName // Validated with its declaration.
}

function numberedKeys(from: number, to: number): readonly string[] {
  return Array.from({ length: to - from }, (_, index) => String(from + index))
}

export const listSuperStreams = defineAction({
  name: 'listSuperStreams',
  summary: 'List super streams',
  input: z.object({ vhosts: VHOSTS }),
  destroys: false,
  permission: { tag: 'management' },
  run({ app: { metadata } }, { vhosts }) {
    const found = vhosts.toSorted().flatMap((vhost) => {
      const names = Array.from(metadata.exchanges(vhost), ({ name }) => name).sort()
      return names.flatMap((name) => {
        const partitions = metadata.router.partitionsOf(vhost, name)?.map((partition) => partition.name)
        return partitions === undefined ? [] : [{ vhost, name, partitions }]
      })
    })
    return ok(found)
  },
  route: { at: 'GET /stream/super-streams /stream/super-streams/:vhost', section: 'Streams', responds: 'json' },
})
