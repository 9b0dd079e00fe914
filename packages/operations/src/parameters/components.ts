/** Parameters of components that RabbitMQ has as plugins: checked in their words before the metadata is told of them. */
import { fail, ok, type Result, stringifyJson, type VhostName } from '@warren/kernel'
import { type Command, FEDERATION, type FeatureFlag, type Json, type Metadata, SHOVELS } from '@warren/model'
import {
  parseBrokerAddress,
  readShovel,
  SHOVEL,
  shovelFaults,
  UPSTREAM,
  UPSTREAM_SET,
  upstreamFaults,
  upstreamSetFaults,
} from '@warren/shovel'
import { isJsonObject } from '../definitions/definition-document.ts'

export interface ComponentParameter {
  readonly component: string
  readonly vhost: VhostName
  readonly name: string
  readonly value: Json
}

type Setting = Extract<Command, { kind: 'setParameter' }>

/** All that a cluster has besides limits, which have places of their own. */
const FLAGS: Readonly<Record<string, FeatureFlag>> = {
  [SHOVEL]: SHOVELS,
  [UPSTREAM]: FEDERATION,
  [UPSTREAM_SET]: FEDERATION,
}
export const COMPONENTS: readonly string[] = Object.keys(FLAGS)

/** The HTTP user who sets a parameter. */
interface Author {
  readonly user: string
  readonly tags: readonly string[]
  readonly vhost: (vhost: VhostName) => boolean
}

/** The change to propose, or what is wrong. `mayEnter`: whether who asks may go to a vhost; undefined: to all. */
export function componentCommand(
  metadata: Metadata,
  { component, vhost, name, value }: ComponentParameter,
  mayEnter?: Author,
): Result<Setting, string> {
  const flag = Object.hasOwn(FLAGS, component) ? FLAGS[component] : undefined
  if (flag === undefined) return invalid([`component ${component} not found`])
  if (!metadata.featureFlags.has(flag.name))
    return fail(`The feature flag '${flag.name}' has to be enabled first: older members would not run it`)
  const refusal = (wanted: string): string | undefined => {
    const isOpen = metadata.vhost(wanted as VhostName) !== undefined && mayEnter?.vhost(wanted as VhostName) === true // Looked up.
    return mayEnter === undefined || isOpen ? undefined : `user "${mayEnter.user}" may not connect to vhost "${wanted}"`
  }
  const faults =
    component === SHOVEL
      ? shovelFaults(name, value, refusal)
      : component === UPSTREAM
        ? upstreamFaults(name, value, refusal, vhost)
        : upstreamSetFaults(name, value)
  if (faults.length > 0) return invalid(faults)
  if (component === SHOVEL && mayEnter !== undefined && forgesUserId(value, mayEnter))
    return invalid([`user "${mayEnter.user}" needs the tag impersonator to publish with another user's user_id`])
  return ok({ kind: 'setParameter', component, vhost, name, value: stringifyJson(value) })
}

/** Without a host and a user, a shovel publishes as an impersonator. An administrator can give itself that tag. */
function forgesUserId(shovel: Json, { user, tags }: Author): boolean {
  if (!isJsonObject(shovel) || tags.includes('impersonator') || tags.includes('administrator')) return false
  const { addresses, properties } = readShovel(shovel).destination
  if (properties.userId === undefined || properties.userId === user) return false
  return addresses.some((text) => {
    const address = parseBrokerAddress(text)
    return address.ok && address.value.host === undefined && address.value.user === undefined
  })
}

function invalid(faults: readonly string[]): Result<never, string> {
  return fail(`Validation failed\n\n${faults.join('\n')}\n`)
}
