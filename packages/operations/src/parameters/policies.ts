/** Policies and operator policies. Setting one returns the warnings about it. */

import { ok } from '@warren/kernel'
import { type Command, OPERATOR_POLICY_KEYS } from '@warren/model'
import { effectsOfCommands } from '../effects/command-effects.ts'
import { keepingMeaning } from '../formats/translated-policy.ts'
import { meaningNotes, storedPolicy } from '../imported-policies/imported-policy.ts'
import type { Place } from '../node/node-control.ts'
import { POLICY_RULE } from '../previews/policy-preview.ts'
import { defineAction, type Outcome } from '../registry/action.ts'
import { parseLenientJson } from '../registry/entry-points.ts'

const POLICY_KEY = POLICY_RULE.pick({ vhost: true, name: true })
const POLICY_OPTIONS = [
  {
    flags: '--priority <priority>',
    text: 'an integer (default: 0); of all matching policies, the one with the highest priority applies',
    isInteger: true,
  },
  {
    flags: '--apply-to <queues | exchanges | all>',
    text: 'queues, classic_queues, quorum_queues, streams, exchanges or all (default: all)',
  },
] as const
const POLICY_PATTERN = {
  name: 'pattern',
  text: 'regular expression matched against queue and exchange names; an empty pattern matches all',
} as const

export const setPolicy = defineAction({
  name: 'setPolicy',
  summary: 'Set a policy',
  input: POLICY_RULE,
  destroys: true,
  permission: { tag: 'policymaker' },
  run: (place, rule) => set(place, { kind: 'setPolicy', ...rule }),
  dryRun: (context, rule) =>
    effectsOfCommands(context, [keepingMeaning(context.app.metadata, { kind: 'setPolicy', ...rule })]),
  commands: [
    {
      name: 'set_policy',
      section: 'Policies',
      summary: 'Sets or updates a policy',
      usage: '[--vhost <vhost>] [--priority <priority>] [--apply-to <apply-to>] <name> <pattern> <definition>',
      arguments: [
        { name: 'name', text: 'policy name (identifier)' },
        POLICY_PATTERN,
        { name: 'definition', text: 'policy definition, a JSON document', parse: parseLenientJson },
      ],
      options: POLICY_OPTIONS,
      fixed: { applyTo: 'all', priority: 0 },
    },
  ],
})

export const setOperatorPolicy = defineAction({
  name: 'setOperatorPolicy',
  summary: 'Set an operator policy',
  input: POLICY_RULE,
  destroys: true,
  permission: { tag: 'administrator' },
  run: (place, rule) => set(place, { kind: 'setOperatorPolicy', ...rule }),
  dryRun: (context, rule) =>
    effectsOfCommands(context, [keepingMeaning(context.app.metadata, { kind: 'setOperatorPolicy', ...rule })]),
  commands: [
    {
      name: 'set_operator_policy',
      section: 'Policies',
      summary: 'Sets an operator policy that overrides a subset of arguments in user policies',
      usage: '[--vhost <vhost>] [--priority <priority>] [--apply-to <apply-to>] <name> <pattern> <definition>',
      arguments: [
        { name: 'name', text: 'policy name (identifier)' },
        POLICY_PATTERN,
        {
          name: 'definition',
          text: `a JSON document of limits: ${OPERATOR_POLICY_KEYS.join(', ')}`,
          parse: parseLenientJson,
        },
      ],
      options: POLICY_OPTIONS,
      fixed: { applyTo: 'all', priority: 0 },
    },
  ],
})

export const clearPolicy = defineAction({
  name: 'clearPolicy',
  summary: 'Delete a policy',
  input: POLICY_KEY,
  destroys: true,
  permission: { tag: 'policymaker' },
  run: ({ app }, key) => app.propose({ kind: 'clearPolicy', ...key }),
  dryRun: (context, key) => effectsOfCommands(context, [{ kind: 'clearPolicy', ...key }]),
  commands: [
    {
      name: 'clear_policy',
      section: 'Policies',
      summary: 'Clears (removes) a policy',
      arguments: [{ name: 'name', text: 'policy name (identifier)' }],
      banner: 'Clearing policy "<name>" on vhost "{vhost}" ...',
    },
  ],
})

export const clearOperatorPolicy = defineAction({
  name: 'clearOperatorPolicy',
  summary: 'Delete an operator policy',
  input: POLICY_KEY,
  destroys: true,
  permission: { tag: 'administrator' },
  run: ({ app }, key) => app.propose({ kind: 'clearOperatorPolicy', ...key }),
  dryRun: (context, key) => effectsOfCommands(context, [{ kind: 'clearOperatorPolicy', ...key }]),
  commands: [
    {
      name: 'clear_operator_policy',
      section: 'Policies',
      summary: 'Clears an operator policy',
      arguments: [{ name: 'name', text: 'policy name (identifier)' }],
      banner: 'Clearing operator policy "<name>" on vhost "{vhost}" ...',
    },
  ],
})

async function set(
  { app }: Place,
  given: Extract<Command, { kind: 'setPolicy' | 'setOperatorPolicy' }>,
): Promise<Outcome<readonly string[]>> {
  const command = keepingMeaning(app.metadata, given)
  const outcome = await app.propose(command)
  if (!outcome.ok) return outcome

  const stored = storedPolicy(app.metadata, command)
  // A tool that writes an unchanged policy at every run gets no note about its origin.
  return ok(stored !== undefined && outcome.value.changed ? meaningNotes(stored) : [])
}
