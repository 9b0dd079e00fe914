/**
 * Runtime parameters. Those of shovels and federation are validated with RabbitMQ's error texts before they are
 * proposed.
 */

import { isDeepStrictEqual } from 'node:util'
import { mayEnter, type Principal } from '@warren/auth'
import { fail, ok, parseTrustedJson, type Result, stringifyJson, type VhostName } from '@warren/kernel'
import type { Command, Json, Metadata } from '@warren/model'
import {
  type Fault,
  fault,
  isAmqp10,
  parseBrokerAddress,
  readShovel,
  SHOVEL,
  shovelFaults,
  UPSTREAM,
  UPSTREAM_SET,
  upstreamFaults,
  upstreamSetFaults,
  wrongValue,
} from '@warren/shovel'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import { MUTE_PREFIX } from '../findings/finding.ts'
import {
  type ActingUser,
  type ActionContext,
  defineAction,
  type Outcome,
  type Refusal,
  refusal,
} from '../registry/action.ts'
import { parseDocument } from '../registry/entry-points.ts'
import { isJsonObject, JSON_VALUE, VHOST } from '../registry/fields.ts'

interface ComponentParameter {
  readonly component: string
  readonly vhost: VhostName
  readonly name: string
  readonly value: Json
}

type Setting = Extract<Command, { kind: 'setParameter' }>

/** Limits are parameters too, but have their own actions. */
export const COMPONENTS: readonly string[] = [SHOVEL, UPSTREAM, UPSTREAM_SET]

/** The change to propose, or the validation error. `author` is the HTTP user, who must have access to each vhost named. */
export function componentCommand(
  metadata: Metadata,
  { component, vhost, name, value }: ComponentParameter,
  author?: Principal,
): Result<Setting, Refusal> {
  if (!COMPONENTS.includes(component)) return invalid([fault('component', `component ${component} not found`)])
  const vhostProblem = (text: string): string | undefined => {
    const wanted = text as VhostName // Only looked up.
    if (author === undefined || (metadata.vhost(wanted) !== undefined && mayEnter(metadata, author, wanted)))
      return undefined
    return `user "${author.name}" may not connect to vhost "${wanted}"`
  }
  const faults =
    component === SHOVEL
      ? shovelFaults(name, value, vhostProblem)
      : component === UPSTREAM
        ? upstreamFaults(name, value, vhostProblem, vhost)
        : upstreamSetFaults(name, value)
  if (faults.length > 0) return invalid(faults)
  if (component === SHOVEL && author !== undefined && forgesUserId(value, author))
    return invalid([
      fault(
        'dest-publish-properties',
        `user "${author.name}" needs the tag impersonator to publish with another user's user_id`,
      ),
    ])
  return ok({
    kind: 'setParameter',
    component,
    vhost,
    name,
    value: valueText(metadata, { component, vhost, name, value }),
  })
}

/** Tools order the keys differently. An equal value keeps its stored text, so that writing it restarts no link. */
function valueText(metadata: Metadata, { value, ...place }: ComponentParameter): string {
  const [given, stored] = [stringifyJson(value), metadata.parameter(place)?.value]
  return stored !== undefined && isDeepStrictEqual(parseTrustedJson(stored), parseTrustedJson(given)) ? stored : given
}

/** Without a host and a password, a shovel can publish as any user. An administrator can give itself the tag for that. */
function forgesUserId(shovel: Json, { name: user, tags }: Principal): boolean {
  if (!isJsonObject(shovel) || tags.includes('impersonator') || tags.includes('administrator')) return false
  const { addresses, properties } = readShovel(shovel).destination
  const amqp10Properties = shovel['dest-properties']
  const userId = isJsonObject(amqp10Properties) ? amqp10Properties['user_id'] : properties.userId
  if (userId === undefined || userId === user) return false
  return addresses.some((text) => {
    const address = parseBrokerAddress(text)
    return address.ok && !address.value.needsPassword
  })
}

/** Not checked on import or restore, because a stored shovel can have any number. */
function bytePropertyFaults(shovel: Json): readonly Fault[] {
  if (!isJsonObject(shovel)) return []
  const { priority = 0, deliveryMode = 0 } = readShovel(shovel).destination.properties
  return Object.entries({ priority, delivery_mode: deliveryMode })
    .filter(([, value]) => !Number.isInteger(value) || value < 0 || value > 255)
    .map(([name, value]) => wrongValue(name, value, 'an integer from 0 to 255'))
}

/** Not checked on import or restore either. */
function ignoredOptionFaults(shovel: Json): readonly Fault[] {
  if (!isJsonObject(shovel)) return []
  const { source, destination } = readShovel(shovel)
  const faultsOf = (end: 'src' | 'dest', addresses: readonly string[]): readonly Fault[] =>
    addresses.flatMap((text) => {
      const address = parseBrokerAddress(text)
      if (!address.ok) return []
      const { tls, amqp10 } = address.value
      const ignored = tls?.ignoredOption ?? (isAmqp10(shovel, end) ? amqp10.ignoredOption : undefined)
      return ignored === undefined ? [] : [fault(`${end}-uri`, `${end}-uri: ${ignored}`, ignored)]
    })
  return [...faultsOf('src', source.addresses), ...faultsOf('dest', destination.addresses)]
}

function invalid(faults: readonly Fault[]): Result<never, Refusal> {
  const text = `Validation failed\n\n${faults.map(({ reason }) => reason).join('\n')}\n`
  return fail({ kind: 'rejected', text, problems: faults.flatMap(({ problems }) => problems) })
}

function settingCommand({ app, user }: ActionContext, parameter: ComponentParameter): Outcome<Setting> {
  const valid = componentCommand(app.metadata, parameter, user?.principal)
  const { component, value } = parameter
  const faults = valid.ok && component === SHOVEL ? [...bytePropertyFaults(value), ...ignoredOptionFaults(value)] : []
  return faults.length > 0 ? invalid(faults) : valid
}

const PARAMETER = { component: z.string(), vhost: VHOST, name: z.string() }

export const setParameter = defineAction({
  name: 'setParameter',
  summary: 'Set a runtime parameter',
  input: z.object({ ...PARAMETER, value: JSON_VALUE }),
  destroys: true,
  permission: { tag: 'policymaker' },
  run(context, parameter) {
    const command = settingCommand(context, parameter)
    return command.ok ? context.app.propose(command.value) : command
  },
  dryRun(context, parameter) {
    const command = settingCommand(context, parameter)
    return command.ok ? effectsOfCommands(context, [command.value]) : command
  },
  commands: [
    {
      name: 'set_parameter',
      section: 'Configuration and Environment',
      summary: 'Sets a runtime parameter, such as a shovel or a federation upstream',
      arguments: [
        { name: 'component', text: 'component name, such as shovel or federation-upstream' },
        { name: 'name', text: 'parameter name (identifier)' },
        { name: 'value', text: 'a JSON document', parse: parseDocument },
      ],
      banner: 'Setting runtime parameter "<name>" for component "<component>" to "<value>" in vhost "{vhost}" ...',
    },
  ],
})

export const setGlobalParameter = defineAction({
  name: 'setGlobalParameter',
  summary: 'Set a global parameter',
  input: z.object({ name: z.string(), value: JSON_VALUE }),
  destroys: false,
  permission: { tag: 'policymaker' },
  run: ({ app, user }, { name, value }) =>
    muteRefusal(user, name) ??
    app.propose({ kind: 'setParameter', component: '', vhost: '', name, value: stringifyJson(value) }),
  commands: [
    {
      name: 'set_global_parameter',
      section: 'Configuration and Environment',
      summary: 'Sets a global runtime parameter',
      arguments: [
        { name: 'name', text: 'parameter name (identifier)' },
        { name: 'value', text: 'a JSON document', parse: parseDocument },
      ],
      banner: 'Setting global runtime parameter "<name>" to "<value>" ...',
    },
  ],
})

/** A global parameter has an empty component and vhost. */
export const clearParameter = defineAction({
  name: 'clearParameter',
  summary: 'Delete a runtime parameter',
  input: z.object(PARAMETER),
  destroys: true,
  permission: { tag: 'policymaker' },
  async run({ app, user }, parameter) {
    const problem = parameter.component === '' ? muteRefusal(user, parameter.name) : undefined
    if (problem !== undefined) return problem
    const outcome = await app.propose({ kind: 'clearParameter', ...parameter })
    return outcome.ok && !outcome.value.changed ? refusal('missing', 'Parameter does not exist') : outcome
  },
  dryRun(context, parameter) {
    const problem = parameter.component === '' ? muteRefusal(context.user, parameter.name) : undefined
    if (problem !== undefined) return problem
    if (context.app.metadata.parameter(parameter) === undefined) return refusal('missing', 'Parameter does not exist')
    return effectsOfCommands(context, [{ kind: 'clearParameter', ...parameter }])
  },
  commands: [
    {
      name: 'clear_parameter',
      section: 'Configuration and Environment',
      summary: 'Clears a runtime parameter',
      arguments: [
        { name: 'component', text: 'component name, such as shovel or federation-upstream' },
        { name: 'name', text: 'parameter name (identifier)' },
      ],
      banner: 'Clearing runtime parameter "<name>" for component "<component>" on vhost "{vhost}" ...',
    },
    {
      name: 'clear_global_parameter',
      section: 'Configuration and Environment',
      summary: 'Clears a global runtime parameter',
      arguments: [{ name: 'name', text: 'parameter name (identifier)' }],
      fixed: { component: '', vhost: '' },
      banner: 'Clearing global runtime parameter "<name>" ...',
    },
    {
      name: 'delete_shovel',
      section: 'Operations',
      summary: 'Deletes a shovel',
      arguments: [{ name: 'name', text: 'Name of the shovel' }],
      fixed: { component: SHOVEL },
      banner: 'Deleting shovel <name> in vhost {vhost}',
    },
  ],
})

/** A policymaker may change any other global parameter, but may mute only the findings that it can see. */
function muteRefusal(user: ActingUser | undefined, name: string): Outcome<never> | undefined {
  if (!name.startsWith(MUTE_PREFIX) || user === undefined || user.principal.tags.includes('administrator'))
    return undefined
  return refusal('rejected', `only an administrator can change '${name}' directly: use PUT /api/findings/mute`)
}
