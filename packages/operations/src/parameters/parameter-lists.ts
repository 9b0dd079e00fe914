/** Lists policies, runtime parameters and the configured limits. */

import { fail, ok, type VhostName } from '@warren/kernel'
import {
  DEFAULT_QUEUE_TYPE,
  EVENT_EXCHANGE_PARAMETER,
  LOG_EXCHANGE_PARAMETER,
  type ParameterRecord,
  type PolicyRecord,
  policyDefinitionText,
  SHOVEL_ID,
  SHOVEL_PROGRESS,
  SUSPENSION_COMPONENTS,
  TRACING,
  VHOST_DESCRIPTION,
  VHOST_LIMITS,
  VHOST_PROTECTION,
  VHOST_TAGS,
} from '@warren/model'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { defineAction, type Outcome } from '../registry/action.ts'
import { type CommandRows, LIST_USAGE, VHOST_LIST_USAGE } from '../registry/entry-points.ts'
import { USER, VHOSTS } from '../registry/fields.ts'
import { knownVhosts } from '../registry/run-action.ts'
import { type LimitOwner, limitsOf } from './limits.ts'
import { shownParameterValue } from './migration-shovel.ts'

const IN_VHOSTS = z.object({ vhosts: VHOSTS })
const POLICY_LIST = {
  section: 'Policies',
  usage: VHOST_LIST_USAGE,
  output: { kind: 'list', preset: 'vhost name pattern apply-to definition priority', rows: policyRows },
  catchesUp: 'orWarns',
} as const

export const listPolicies = defineAction({
  name: 'listPolicies',
  summary: 'List policies',
  input: IN_VHOSTS,
  destroys: false,
  permission: { tag: 'management' },
  run: (place, { vhosts }) => policiesIn(place, 'policies', vhosts),
  commands: [
    {
      ...POLICY_LIST,
      name: 'list_policies',
      summary: 'Lists all policies in a virtual host',
      banner: 'Listing policies for vhost "{vhost}" ...',
    },
  ],
})

export const listOperatorPolicies = defineAction({
  name: 'listOperatorPolicies',
  summary: 'List operator policies',
  input: IN_VHOSTS,
  destroys: false,
  permission: { tag: 'management' },
  run: (place, { vhosts }) => policiesIn(place, 'operatorPolicies', vhosts),
  commands: [
    {
      ...POLICY_LIST,
      name: 'list_operator_policies',
      summary: 'Lists operator policy overrides for a virtual host',
      banner: 'Listing operator policy overrides for vhost "{vhost}" ...',
    },
  ],
})

function policiesIn(
  place: Place,
  table: 'policies' | 'operatorPolicies',
  vhosts: readonly VhostName[],
): Outcome<readonly PolicyRecord[]> {
  const known = knownVhosts(place, vhosts)
  return known.ok ? ok(vhosts.flatMap((vhost) => [...place.app.metadata[table](vhost)])) : known
}

/** Sorted by ascending priority, as in RabbitMQ, and then by name. */
function policyRows(policies: readonly PolicyRecord[]): CommandRows {
  const rows = policies
    .toSorted((left, right) => left.priority - right.priority || (left.name < right.name ? -1 : 1))
    .map(({ vhost, name, pattern, applyTo, definition, priority }) => ({
      vhost,
      name,
      pattern,
      'apply-to': applyTo,
      definition: policyDefinitionText(definition),
      priority,
    }))
  return { rows }
}

/** The parameter components that other commands show. */
const HIDDEN_COMPONENTS: ReadonlySet<string> = new Set([
  DEFAULT_QUEUE_TYPE,
  VHOST_LIMITS,
  TRACING,
  VHOST_TAGS,
  VHOST_DESCRIPTION,
  EVENT_EXCHANGE_PARAMETER,
  LOG_EXCHANGE_PARAMETER,
  VHOST_PROTECTION,
  SHOVEL_ID,
  SHOVEL_PROGRESS,
  ...SUSPENSION_COMPONENTS,
])

export const listParameters = defineAction({
  name: 'listParameters',
  summary: 'List runtime parameters',
  input: IN_VHOSTS,
  destroys: false,
  permission: { tag: 'policymaker' },
  run(place, { vhosts }): Outcome<readonly ParameterRecord[]> {
    const known = knownVhosts(place, vhosts)
    const wanted = new Set<string>(vhosts)
    return known.ok ? ok([...place.app.metadata.parameters()].filter(({ vhost }) => wanted.has(vhost))) : known
  },
  commands: [
    {
      name: 'list_parameters',
      section: 'Configuration and Environment',
      summary: 'Lists runtime parameters for a virtual host',
      usage: VHOST_LIST_USAGE,
      banner: 'Listing runtime parameters for vhost "{vhost}" ...',
      output: { kind: 'list', preset: 'component name value', rows: parameterRows },
      catchesUp: 'orWarns',
    },
  ],
})

function parameterRows(parameters: readonly ParameterRecord[]): CommandRows {
  const shown = parameters.filter(({ component }) => !HIDDEN_COMPONENTS.has(component))
  return { rows: shown.map((one) => ({ component: one.component, name: one.name, value: shownParameterValue(one) })) }
}

/** Each value is a JSON text. */
export const listGlobalParameters = defineAction({
  name: 'listGlobalParameters',
  summary: 'List global parameters',
  destroys: false,
  permission: { tag: 'policymaker' },
  run: ({ app }) =>
    ok(
      [...app.metadata.parameters()]
        .filter(({ component }) => component === '')
        .map(({ name, value }) => ({ name, value })),
    ),
  commands: [
    {
      name: 'list_global_parameters',
      section: 'Configuration and Environment',
      summary: 'Lists global runtime parameters',
      usage: LIST_USAGE,
      banner: 'Listing global runtime parameters ...',
      output: { kind: 'list', preset: 'name value' },
      catchesUp: 'orWarns',
    },
  ],
})

export const listVhostLimits = defineAction({
  name: 'listVhostLimits',
  summary: 'List virtual host limits',
  input: IN_VHOSTS,
  destroys: false,
  permission: { tag: 'management' },
  run: (place, { vhosts }) => ok(configuredLimits(place, 'vhost', vhosts)),
})

export const listUserLimits = defineAction({
  name: 'listUserLimits',
  summary: 'List user limits',
  input: z.object({ user: USER.optional() }),
  destroys: false,
  permission: { tag: 'administrator' },
  run(place, { user }): Outcome<ReturnType<typeof configuredLimits>> {
    const { metadata } = place.app
    if (user !== undefined && metadata.user(user) === undefined) return fail({ kind: 'noSuchUser', user })
    const users = user === undefined ? Array.from(metadata.users(), ({ name }) => name) : [user]
    return ok(configuredLimits(place, 'user', users))
  },
})

/** Omits the owners that have no limits. */
function configuredLimits({ app }: Place, kind: LimitOwner['kind'], names: readonly string[]) {
  const all = names.map((name) => ({ name, limits: limitsOf(app.metadata, { kind, name }) }))
  return all.filter(({ limits }) => Object.keys(limits).length > 0)
}
