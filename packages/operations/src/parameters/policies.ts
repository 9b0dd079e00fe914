/** Policies and operator policies. Setting one returns the warnings about it. */
import { ok } from '@warren/kernel'
import type { Command } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import { deliveryLimitWarning, POLICY_RULE } from '../previews/policy-preview.ts'
import { defineAction, type Outcome } from '../registry/action.ts'

const POLICY_KEY = POLICY_RULE.pick({ vhost: true, name: true })

export const setPolicy = defineAction({
  name: 'setPolicy',
  summary: 'Set a policy',
  input: POLICY_RULE,
  permission: { tag: 'policymaker' },
  runsOn: 'thisNode',
  run: (place, rule) => set(place, { kind: 'setPolicy', ...rule }),
})

export const setOperatorPolicy = defineAction({
  name: 'setOperatorPolicy',
  summary: 'Set an operator policy',
  input: POLICY_RULE,
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: (place, rule) => set(place, { kind: 'setOperatorPolicy', ...rule }),
})

export const clearPolicy = defineAction({
  name: 'clearPolicy',
  summary: 'Delete a policy',
  input: POLICY_KEY,
  permission: { tag: 'policymaker' },
  runsOn: 'thisNode',
  run: ({ app }, key) => app.propose({ kind: 'clearPolicy', ...key }),
})

export const clearOperatorPolicy = defineAction({
  name: 'clearOperatorPolicy',
  summary: 'Delete an operator policy',
  input: POLICY_KEY,
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: ({ app }, key) => app.propose({ kind: 'clearOperatorPolicy', ...key }),
})

async function set(
  { app }: Place,
  command: Extract<Command, { kind: 'setPolicy' | 'setOperatorPolicy' }>,
): Promise<Outcome<readonly string[]>> {
  const outcome = await app.propose(command)
  if (!outcome.ok) return outcome
  const warning = deliveryLimitWarning(command)
  return ok(warning === undefined ? [] : [warning])
}
