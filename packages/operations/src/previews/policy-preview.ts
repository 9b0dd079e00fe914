/** Previews the effects of a policy on each queue and exchange, without setting it. */

import { isDeepStrictEqual } from 'node:util'
import { tableLookup } from '@warren/codec'
import { ok } from '@warren/kernel'
import type { Command, Json, PolicyDefinition, PolicyPreview, PreviewedQueue } from '@warren/model'
import { z } from 'zod'
import { effectsOfTrial } from '../effects/command-effects.ts'
import { previewTexts } from '../effects/preview-texts.ts'
import { tryCommands } from '../effects/trial.ts'
import { keepingMeaning } from '../formats/translated-policy.ts'
import { type ActionContext, defineAction, type Outcome } from '../registry/action.ts'
import { type CommandRows, parseLenientJson } from '../registry/entry-points.ts'
import { POLICY, VHOST } from '../registry/fields.ts'

type PolicyEffect = {
  readonly object: { readonly kind: 'queue' | 'exchange'; readonly vhost: string; readonly name: string }
  readonly before: Followed
  readonly after: Followed
  /** Descriptions of the changes. */
  readonly effects: readonly string[]
  /** The effects that discard existing messages. */
  readonly losses: readonly string[]
}

/** `definition` is the effective definition of the policy and the operator policy. */
type Followed = { readonly policy: string | null; readonly definition: Json }

export type PolicyEffects = {
  readonly items: readonly PolicyEffect[]
  readonly total: number
  /** The number of objects whose policy or effective definition changes. They come first in `items`. */
  readonly changed: number
  /** Other policies of the same priority that match some of the objects. */
  readonly overlapping_policies: readonly string[]
  /** The former name of `overlapping_policies`. */
  readonly rivals: readonly string[]
}

type Previewed = PreviewedQueue | PolicyPreview['exchanges'][number]

const ITEMS_MAX = 500

/** `definition` is JSON text. The metadata validates every field. */
export const POLICY_RULE = z.object({
  vhost: VHOST,
  name: POLICY,
  pattern: z.string(),
  definition: z.string(),
  applyTo: z.string(),
  priority: z.number(),
})

export const previewPolicy = defineAction({
  name: 'previewPolicy',
  summary: 'Preview the effects of a policy',
  input: POLICY_RULE.extend({ isOperator: z.boolean() }),
  destroys: false,
  permission: { tag: 'policymaker' },
  run: (place, { isOperator, ...rule }) =>
    policyEffects(
      place,
      keepingMeaning(place.app.metadata, { kind: isOperator ? 'setOperatorPolicy' : 'setPolicy', ...rule }),
    ),
  commands: [
    {
      name: 'policy_preview',
      section: 'Policies',
      summary: 'Shows the effect of set_policy on each queue and exchange, without setting the policy',
      usage:
        '[--vhost <vhost>] [--priority <priority>] [--apply-to <apply-to>] [--operator] <name> <pattern> <definition>',
      arguments: [
        { name: 'name', text: 'policy name' },
        { name: 'pattern', text: 'regular expression for names' },
        { name: 'definition', text: 'policy definition, a JSON document', parse: parseLenientJson },
      ],
      options: [
        {
          flags: '--priority <priority>',
          text: 'the matching policy with the highest priority applies',
          isInteger: true,
        },
        { flags: '--apply-to <apply-to>', text: 'queues, exchanges or all' },
        { flags: '--operator', text: 'previews an operator policy', field: 'isOperator' },
      ],
      fixed: { applyTo: 'all', priority: 0 },
      banner: 'Previewing policy "<name>" in vhost "{vhost}" ...',
      output: { kind: 'list', preset: 'kind name before after effects', rows: effectRows },
      catchesUp: true,
      hasPlainErrors: true,
    },
  ],
})

function effectRows({ items, total, overlapping_policies: others }: PolicyEffects): CommandRows {
  const overlap = `other policies with the same priority match some of these objects: ${others.join(', ')}`
  return {
    rows: items.map(({ object, ...item }) => ({ kind: object.kind, name: object.name, ...item })),
    warnings: [
      ...(items.length < total ? [`${items.length} of ${total} are shown`] : []),
      ...(others.length > 0 ? [overlap] : []),
    ],
  }
}

async function policyEffects(
  place: ActionContext,
  command: Extract<Command, { kind: 'setPolicy' | 'setOperatorPolicy' }>,
): Promise<Outcome<PolicyEffects>> {
  const { metadata } = place.app
  await place.app.barrier() // Best effort: the dry run of `set_policy` reports outdated definitions.
  const preview = metadata.previewPolicy(command)
  if (!preview.ok) return preview
  const { queues, exchanges, rivals } = preview.value
  const named = ({ policy, operatorPolicy }: PreviewedQueue['before']): string | null =>
    (command.kind === 'setOperatorPolicy' ? operatorPolicy : policy) ?? null
  const isChanged = (one: Previewed): boolean => {
    if (isQueue(one)) {
      if (named(one.before) !== (one.policyAfter?.name ?? null)) return true
      return !isDeepStrictEqual(one.definitionBefore, one.definitionAfter)
    }
    const { vhost, policy } = one.before
    const old = policy === undefined ? undefined : metadata.policy(vhost, policy)
    return policy !== one.policyAfter?.name || !isDeepStrictEqual(old?.definition, one.policyAfter?.definition)
  }
  const groups = Map.groupBy([...queues, ...exchanges], isChanged)
  const [changed = [], same = []] = [groups.get(true), groups.get(false)]
  const shown = [...changed, ...same].slice(0, ITEMS_MAX)

  const shownQueues = new Set(shown.filter(isQueue).map(({ before }) => before.name))
  const trial = await tryCommands(metadata, [command], shownQueues)
  if (!trial.ok) return trial
  const textsOf = previewTexts(metadata, await effectsOfTrial(place, trial.value))
  const queueEffect = ({ before, policyAfter, definitionBefore, definitionAfter }: PreviewedQueue): PolicyEffect => ({
    object: { kind: 'queue', vhost: before.vhost, name: before.name },
    before: { policy: named(before), definition: plain(definitionBefore) },
    after: { policy: policyAfter?.name ?? null, definition: plain(definitionAfter) },
    ...textsOf({ before, after: trial.value.metadata.queueByUid(before.uid) ?? before }),
  })
  const overlapping = rivals.map(({ name }) => name)
  return ok({
    items: shown.map((one) => (isQueue(one) ? queueEffect(one) : exchangeEffect(one))),
    total: queues.length + exchanges.length,
    changed: changed.length,
    overlapping_policies: overlapping,
    rivals: overlapping,
  })
}

function isQueue(one: Previewed): one is PreviewedQueue {
  return 'definitionAfter' in one
}

function exchangeEffect({ before, policyAfter }: PolicyPreview['exchanges'][number]): PolicyEffect {
  const { vhost, name, policy, alternateExchange } = before
  const next = policyAfter?.definition['alternate-exchange']
  // The exchange's own argument overrides a policy, and the default exchange has no alternate exchange.
  const followsPolicy = name !== '' && tableLookup(before.arguments, 'alternate-exchange') === undefined
  const isNew = followsPolicy && next !== undefined && next !== alternateExchange
  return {
    object: { kind: 'exchange', vhost, name },
    before: {
      policy: policy ?? null,
      definition: alternateExchange === undefined ? {} : { 'alternate-exchange': alternateExchange },
    },
    after: { policy: policyAfter?.name ?? null, definition: plain(policyAfter?.definition) },
    effects: isNew ? [`unroutable messages go to alternate exchange ${next}`] : [],
    losses: [],
  }
}

function plain(definition: PolicyDefinition | undefined): Json {
  return (definition ?? {}) as Json // Parsed from JSON.
}
