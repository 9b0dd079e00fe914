/** Validates and stores the limits of vhosts and users. */

import { fail, ok, type Result, stringifyJson, type VhostName } from '@warren/kernel'
import {
  type Command,
  erlangTermOfJson,
  type Json,
  LIMITS_NAME,
  type Metadata,
  USER_LIMITS,
  VHOST_LIMITS,
} from '@warren/model'
import { z } from 'zod'
import { defineAction, refusal } from '../registry/action.ts'
import { isJsonObject, JSON_VALUE, type JsonObject } from '../registry/fields.ts'

export type LimitOwner = { readonly kind: 'vhost' | 'user'; readonly name: string }

/** RabbitMQ does not have these limits. */
const VOLUMES = ['max-messages-per-second', 'max-bytes-per-second', 'max-length-bytes']

export const LIMIT_NAMES: { readonly [kind in LimitOwner['kind']]: readonly string[] } = {
  vhost: ['max-connections', 'max-queues', ...VOLUMES],
  user: ['max-connections', 'max-channels', ...VOLUMES],
}

/** The key of the parameter that stores the owner's limits. */
export function limitsParameter({ kind, name }: LimitOwner) {
  return kind === 'vhost'
    ? ({ component: VHOST_LIMITS, vhost: name, name: LIMITS_NAME } as const)
    : ({ component: USER_LIMITS, vhost: '', name } as const)
}

export function limitsOf(metadata: Metadata, owner: LimitOwner): JsonObject {
  const { component, vhost, name } = limitsParameter(owner)
  const parameter = metadata.parameter({ component, vhost: vhost as VhostName, name }) // Only looked up.
  return parameter === undefined ? {} : parsedLimits(parameter.value)
}

export function parsedLimits(value: string): JsonObject {
  const limits = JSON.parse(value) as Json // Validated when it was set.
  return isJsonObject(limits) ? limits : {}
}

/** Fails with RabbitMQ's error text. */
export function checkLimits(kind: LimitOwner['kind'], limits: Json): Result<JsonObject, string> {
  if (!isJsonObject(limits)) return fail(`Limits should be an object, actually were ${erlangTermOfJson(limits)}`)
  const unknown = Object.entries(limits).filter(([name]) => !LIMIT_NAMES[kind].includes(name))
  if (unknown.length > 0) {
    const terms = unknown.map(([name, value]) => `{${erlangTermOfJson(name)},${erlangTermOfJson(value)}}`)
    return fail(`Unrecognised terms [${terms.join(',')}] in limits`)
  }
  for (const [name, value] of Object.entries(limits)) {
    if (typeof value !== 'number') return fail(`${name} should be a number, actually was ${erlangTermOfJson(value)}`)
  }
  return ok(limits)
}

const OWNER = z.object({ kind: z.enum(['vhost', 'user']), name: z.string() })

/** Replaces all limits of the owner. */
export const setLimits = defineAction({
  name: 'setLimits',
  summary: 'Set the limits of a virtual host or user',
  input: z.object({ owner: OWNER, limits: JSON_VALUE }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run({ app }, { owner, limits }) {
    const checked = checkLimits(owner.kind, limits)
    if (!checked.ok) return refusal('rejected', `Validation failed\n\n${checked.error}\n`)
    return app.propose(limitsCommand(owner, checked.value))
  },
})

export const clearLimits = defineAction({
  name: 'clearLimits',
  summary: 'Clear one or all limits of a virtual host or user',
  input: z.object({ owner: OWNER, limit: z.string().optional() }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run({ app }, { owner, limit }) {
    const others = Object.entries(limitsOf(app.metadata, owner)).filter(
      ([name]) => limit !== undefined && name !== limit,
    )
    return app.propose(limitsCommand(owner, Object.fromEntries(others)))
  },
})

function limitsCommand(owner: LimitOwner, limits: JsonObject): Command {
  const { component, vhost, name } = limitsParameter(owner)
  const parameter = { component, vhost: vhost as VhostName, name } // Validated with the command.
  return Object.keys(limits).length === 0
    ? { kind: 'clearParameter', ...parameter }
    : { kind: 'setParameter', ...parameter, value: stringifyJson(limits) }
}
