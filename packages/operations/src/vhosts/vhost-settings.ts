/** Lists, adds, updates and deletes vhosts. The settings that can change are stored as parameters of the vhost. */

import { fail, ok, type VhostName } from '@warren/kernel'
import {
  type Command,
  type CommandOk,
  DEFAULT_QUEUE_TYPE,
  EVENT_EXCHANGE_PARAMETER,
  isQueueType,
  LOG_EXCHANGE,
  LOG_EXCHANGE_PARAMETER,
  type Metadata,
  type QueueType,
  TRACING,
  VHOST_DESCRIPTION,
  VHOST_PROTECTION,
  VHOST_TAGS,
  type VhostRecord,
} from '@warren/model'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import type { DeletedQueue } from '../node/deleted-queues.ts'
import type { AppControl, NodeSettings } from '../node/node-control.ts'
import { defineAction, type Outcome, refusal } from '../registry/action.ts'
import { type Converted, parseName } from '../registry/entry-points.ts'
import { STRINGS, VHOST } from '../registry/fields.ts'
import { knownVhosts, memberNamed, proposeAll } from '../registry/run-action.ts'

export interface VhostFacts {
  readonly name: VhostName
  readonly description: string
  readonly tags: readonly string[]
  readonly isTraced: boolean
  readonly isProtected: boolean
  readonly defaultQueueType: QueueType | undefined
}

/** In the order of `records`. */
export function vhostFacts(metadata: Metadata, records: Iterable<VhostRecord>): readonly VhostFacts[] {
  const traced = new Set<string>()
  const guarded = new Set<string>()
  const tags = new Map<string, readonly string[]>()
  const descriptions = new Map<string, string>()
  for (const { component, vhost, value } of metadata.parameters()) {
    if (component === TRACING) traced.add(vhost)
    else if (component === VHOST_PROTECTION) guarded.add(vhost)
    else if (component === VHOST_TAGS)
      tags.set(vhost, JSON.parse(value) as string[]) // Written by `vhostSettingCommand`.
    else if (component === VHOST_DESCRIPTION) descriptions.set(vhost, String(JSON.parse(value)))
  }
  return [...records].map((record) => ({
    ...record,
    description: descriptions.get(record.name) ?? record.description,
    tags: tags.get(record.name) ?? record.tags,
    isTraced: traced.has(record.name),
    isProtected: guarded.has(record.name),
    defaultQueueType: metadata.defaultQueueType(record.name),
  }))
}

/** RabbitMQ's error text if adding the vhost would exceed this node's `vhost_max`; otherwise undefined. */
export function vhostLimitReached(
  {
    node,
    app,
  }: {
    readonly node: { readonly settings: Pick<NodeSettings, 'vhostsMax'> }
    readonly app: Pick<AppControl, 'metadata'>
  },
  name: string,
): string | undefined {
  const { vhostsMax } = node.settings
  if (vhostsMax === undefined) return undefined
  const names = [...app.metadata.vhosts()].map((vhost): string => vhost.name)
  if (names.length < vhostsMax || names.includes(name)) return undefined
  return `cannot create vhost '${name}': vhost limit of ${vhostsMax} is reached`
}

/** The parameter component of each setting, in the order in which an update applies them. */
const SETTINGS = {
  description: VHOST_DESCRIPTION,
  tags: VHOST_TAGS,
  /** The firehose, which copies published and delivered messages to `amq.rabbitmq.trace` on every node. */
  isTraced: TRACING,
  /** Applies to queues that are declared later without a type. */
  defaultQueueType: DEFAULT_QUEUE_TYPE,
  isProtected: VHOST_PROTECTION,
}
type Setting = keyof typeof SETTINGS

/** A switch that is off has no parameter. */
export function vhostSettingCommand<Name extends Setting>(
  vhost: VhostName,
  setting: Name,
  value: NonNullable<VhostFacts[Name]>,
): Command {
  const parameter = { component: SETTINGS[setting], vhost, name: SETTINGS[setting] }
  if (value === false) return { kind: 'clearParameter', ...parameter }
  return { kind: 'setParameter', ...parameter, value: JSON.stringify(value) }
}

const QUEUE_TYPE = z.custom<QueueType>(isQueueType, 'expected a queue type').optional()
const METADATA_OPTIONS = [
  {
    flags: '--default-queue-type <type>',
    text: 'type of queues that are declared without one: classic, quorum or stream',
    parse: parseQueueType,
  },
  { flags: '-d, --description <description>', text: 'description of the virtual host' },
  { flags: '--tags <tags>', text: 'comma-separated list of tags', parse: parseTags },
] as const
const VHOST_ARGUMENT = { name: 'vhost', text: 'Name of the virtual host', field: 'name' } as const

/** With the monitoring tag, all vhosts are listed, including those without permissions (RabbitMQ). */
export const listVhosts = defineAction({
  name: 'listVhosts',
  summary: 'List virtual hosts',
  destroys: false,
  permission: { tag: 'management' },
  run({ app: { metadata }, user }) {
    const visible = [...metadata.vhosts()].filter(({ name }) => user?.isMonitor !== false || user.seesVhost(name))
    return ok(vhostFacts(metadata, visible))
  },
})

export const showVhost = defineAction({
  name: 'showVhost',
  summary: 'Get a virtual host',
  input: z.object({ name: VHOST }),
  destroys: false,
  permission: { tag: 'administrator' },
  run({ app: { metadata } }, { name }): Outcome<readonly VhostFacts[]> {
    const vhost = metadata.vhost(name)
    return vhost === undefined ? refusal('missing', `no vhost '${name}'`) : ok(vhostFacts(metadata, [vhost]))
  },
})

/** A vhost runs on every running node, so there is nothing to start. */
export const startVhost = defineAction({
  name: 'startVhost',
  summary: 'Start a virtual host on a node',
  input: z.object({ vhost: VHOST, node: z.string().optional() }),
  destroys: false,
  permission: { tag: 'administrator' },
  run: (place, { vhost, node }) =>
    node === undefined || memberNamed(place, node)?.running === true
      ? knownVhosts(place, [vhost])
      : refusal('rejected', `Request to node ${node} failed with nodedown`),
  commands: [
    {
      name: 'restart_vhost',
      section: 'Virtual hosts',
      summary: 'Has no effect: in Warren a virtual host cannot stop separately from its node',
      banner: "Trying to restart vhost '{vhost}' on node '{node}' ...",
      output: { kind: 'text', text: "Vhost '{vhost}' is already running on node '{node}'" },
    },
  ],
})

export const addVhost = defineAction({
  name: 'addVhost',
  summary: 'Create a virtual host',
  input: z.object({ name: VHOST, description: z.string(), tags: STRINGS, defaultQueueType: QUEUE_TYPE }),
  destroys: false,
  permission: { tag: 'administrator' },
  run(place, { defaultQueueType, ...vhost }) {
    const obstacle = vhostLimitReached(place, vhost.name)
    if (obstacle !== undefined) return refusal('rejected', obstacle)
    const typed =
      defaultQueueType === undefined ? [] : [vhostSettingCommand(vhost.name, 'defaultQueueType', defaultQueueType)]
    return proposeAll(place, [{ kind: 'addVhost', ...vhost }, ...typed])
  },
  commands: [
    {
      name: 'add_vhost',
      section: 'Virtual hosts',
      summary: 'Creates a virtual host',
      usage:
        '<vhost> [--description <description>] [--tags "<tag1>,<tag2>,<...>"] [--default-queue-type <classic|quorum|stream>]',
      arguments: [{ name: 'vhost', text: 'Name of the virtual host', field: 'name', parse: parseName('vhost') }],
      options: METADATA_OPTIONS,
      fixed: { description: '', tags: [] },
      banner: 'Adding vhost "<vhost>" ...',
      refusesEmpty: 'vhost',
    },
  ],
})

/** An omitted field keeps its value. */
export const updateVhost = defineAction({
  name: 'updateVhost',
  summary: 'Update a virtual host',
  input: z.object({
    name: VHOST,
    description: z.string().optional(),
    tags: STRINGS.optional(),
    isTraced: z.boolean().optional(),
    defaultQueueType: QUEUE_TYPE,
    isProtected: z.boolean().optional(),
  }),
  destroys: false,
  permission: { tag: 'administrator' },
  run(place, { name, ...changes }) {
    const { metadata } = place.app
    if (metadata.vhost(name) === undefined) return fail({ kind: 'noSuchVhost', vhost: name })
    const commands: Command[] = []
    for (const setting of Object.keys(SETTINGS) as Setting[]) {
      const value = changes[setting]
      if (value !== undefined) commands.push(vhostSettingCommand(name, setting, value))
    }
    // All changes are checked first, so that an invalid one does not leave the others applied.
    for (const command of commands) {
      const checked = metadata.evaluate(command)
      if (checked?.ok === false) return checked
    }
    return proposeAll(place, commands)
  },
  commands: [
    {
      name: 'update_vhost_metadata',
      section: 'Virtual hosts',
      summary: 'Updates the description, tags, default queue type or deletion protection of a virtual host',
      usage:
        '<vhost> [--description <description>] [--tags "<tag1>,<tag2>,<...>"] [--default-queue-type <classic|quorum|stream>] [--protected-from-deletion[=<true|false>]]',
      arguments: [VHOST_ARGUMENT],
      options: [
        ...METADATA_OPTIONS,
        {
          flags: '--protected-from-deletion [true|false]',
          text: 'whether deleting the virtual host is refused',
          field: 'isProtected',
          parse: parseProtection,
        },
      ],
      banner: 'Updating metadata of vhost "<vhost>" ...',
      refusesEmpty: 'vhost',
    },
    {
      name: 'set_vhost_tags',
      section: 'Virtual hosts',
      summary: 'Sets virtual host tags',
      usage: '<vhost> <tag> [...]',
      arguments: [
        VHOST_ARGUMENT,
        {
          name: 'tag',
          text: 'Tags that replace all existing tags; omit them to clear the tags',
          isOptional: true,
          isVariadic: true,
          field: 'tags',
        },
      ],
      banner: 'Setting tags for virtual host "<vhost>" to [<tag>] ...',
    },
    {
      name: 'enable_vhost_deletion_protection',
      section: 'Virtual hosts',
      summary: 'Protects a virtual host from deletion',
      arguments: [VHOST_ARGUMENT],
      fixed: { isProtected: true },
      banner: 'Protecting virtual host "<vhost>" from removal by updating its metadata...',
    },
    {
      name: 'disable_vhost_deletion_protection',
      section: 'Virtual hosts',
      summary: 'Removes the deletion protection of a virtual host',
      arguments: [VHOST_ARGUMENT],
      fixed: { isProtected: false },
      banner: 'Removing deletion protection from virtual host "<vhost>" by updating its metadata...',
    },
    {
      name: 'trace_on',
      section: 'Virtual hosts',
      summary:
        'Enables the firehose tracer on all nodes: copies published and delivered messages to amq.rabbitmq.trace',
      usage: '[--vhost <vhost>]',
      fixed: { isTraced: true },
      banner: 'Starting tracing for vhost "{vhost}" ...',
      output: { kind: 'text', text: 'Trace enabled for vhost {vhost}' },
    },
    {
      name: 'trace_off',
      section: 'Virtual hosts',
      summary: 'Disables the firehose tracer',
      usage: '[--vhost <vhost>]',
      fixed: { isTraced: false },
      banner: 'Stopping tracing for vhost "{vhost}" ...',
      output: { kind: 'text', text: 'Trace disabled for vhost {vhost}' },
    },
  ],
})

/** The result is the queues that were deleted. Every node logs them. */
export const deleteVhost = defineAction({
  name: 'deleteVhost',
  summary: 'Delete a virtual host',
  input: z.object({ name: VHOST }),
  destroys: true,
  permission: { tag: 'administrator' },
  async run({ app }, { name }): Promise<Outcome<readonly DeletedQueue[]>> {
    const refused = protectionRefusal(app.metadata, name)
    if (refused !== undefined) return refused
    const queues = [...app.metadata.queues(name)]
    const outcome = await app.propose({ kind: 'deleteVhost', name })
    return outcome.ok ? ok(queues) : outcome
  },
  dryRun: (context, { name }) =>
    protectionRefusal(context.app.metadata, name) ?? effectsOfCommands(context, [{ kind: 'deleteVhost', name }]),
  commands: [
    {
      name: 'delete_vhost',
      section: 'Virtual hosts',
      summary: 'Deletes a virtual host and everything in it',
      arguments: [VHOST_ARGUMENT],
      banner: 'Deleting vhost "<vhost>" ...',
    },
  ],
})

function protectionRefusal(metadata: Metadata, name: VhostName): Outcome<never> | undefined {
  if (![...metadata.parameters()].some((one) => one.component === VHOST_PROTECTION && one.vhost === name))
    return undefined
  return refusal('protected', `Refusing to delete virtual host '${name}' because it is protected from deletion`)
}

/** Enables `amq.rabbitmq.event` for the whole cluster (RabbitMQ: the plugin `rabbitmq_event_exchange`). */
const EVENT_PARAMETER = { component: EVENT_EXCHANGE_PARAMETER, name: EVENT_EXCHANGE_PARAMETER }

/** The vhosts that have the event exchange. */
export function eventExchangeVhosts(metadata: Metadata): readonly (VhostName | '')[] {
  return [...metadata.parameters()]
    .filter(({ component }) => component === EVENT_PARAMETER.component)
    .map(({ vhost }) => vhost)
}

export function eventExchangeCommand(vhost: VhostName): Command {
  return { kind: 'setParameter', ...EVENT_PARAMETER, vhost, value: 'true' }
}

/** The command that creates `amq.rabbitmq.log`, if the exchange is missing. */
export function logExchangeCommands(metadata: Metadata, vhost: VhostName): readonly Command[] {
  if (metadata.exchange(vhost, LOG_EXCHANGE) !== undefined) return []
  return [
    { kind: 'setParameter', component: LOG_EXCHANGE_PARAMETER, name: LOG_EXCHANGE_PARAMETER, vhost, value: 'true' },
  ]
}

/** Creates the vhost if it is missing, as RabbitMQ does. */
export const enableEventExchange = defineAction({
  name: 'enableEventExchange',
  summary: 'Enable the event exchange',
  input: z.object({ vhost: VHOST }),
  destroys: false,
  permission: { tag: 'administrator' },
  run: ({ app }, { vhost }) => enableEvents(app, vhost),
})

/** Creates the vhost if it is missing. */
export async function enableEvents(
  app: Pick<AppControl, 'metadata' | 'propose'>,
  vhost: VhostName,
): Promise<Outcome<CommandOk>> {
  if (app.metadata.vhost(vhost) === undefined) {
    const added = await app.propose({ kind: 'addVhost', name: vhost, description: '', tags: [] })
    if (!added.ok && added.error.kind !== 'vhostExists') return added
  }
  return app.propose(eventExchangeCommand(vhost))
}

export const disableEventExchange = defineAction({
  name: 'disableEventExchange',
  summary: 'Delete the event exchange with its bindings',
  destroys: false,
  permission: { tag: 'administrator' },
  run(place) {
    const vhosts = eventExchangeVhosts(place.app.metadata)
    return proposeAll(
      place,
      vhosts.map((vhost) => ({ kind: 'clearParameter', ...EVENT_PARAMETER, vhost })),
    )
  },
})

function parseTags(text: string): Converted<unknown> {
  const tags = text.split(',').map((tag) => tag.trim())
  return ok(tags.filter((tag) => tag !== ''))
}

function parseQueueType(type: string): Converted<unknown> {
  if (isQueueType(type)) return ok(type)
  return fail({
    kind: 'invalid',
    text: `${type} is not a supported default queue type. Try one of classic, quorum, stream.`,
  })
}

function parseProtection(text: string): Converted<unknown> {
  if (text === 'true' || text === 'false') return ok(text === 'true')
  return fail({ kind: 'invalid', text: '--protected-from-deletion must be true or false' })
}
